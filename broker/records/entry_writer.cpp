#include "broker/records/entry_writer.h"

#include <cstdint>
#include <string>

#include "broker/records/entries.h"

namespace warren::records {

void EntryWriter::append(amqp::OutputBuffer& out, const RecordView& record,
                         const std::shared_ptr<const void>& owner, std::span<const Bytes> parts) {
  std::uint64_t body_bytes = record.body.size();
  for (const Bytes& part : parts)
    body_bytes += part.size();
  encoder_.begin({.exchange = record.exchange,
                  .routing_key = record.routing_key,
                  .properties = record.properties,
                  .native = record.native,
                  .body = body_bytes == record.body.size() ? record.body : std::string_view(),
                  .body_bytes = body_bytes,
                  .has_received_time = has_received_time_});
  if (encoder_.wanted_body_start() > 0) encoder_.set_body_start(parts.front().view());
  std::string prefix;
  append_record_prefix(prefix, encoder_.remaining());
  out.append(prefix);
  const auto write = [&](const Bytes& piece) {
    if (encoder_.remaining() > 0) encoder_.write(out, encoder_.writable(piece.size()), piece);
  };
  for (const Bytes& part : parts)
    write(part);
  write(Bytes(owner, record.body));
}

}  // namespace warren::records
