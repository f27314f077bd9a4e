#include "broker/amqp_codec/property_overlay.h"

#include "broker/amqp_codec/table.h"
#include "broker/amqp_codec/wire.h"

namespace warren::amqp {

namespace {

// The size of the properties between the headers and the timestamp.
std::size_t bytes_before_timestamp(const PropertyScan& scan) {
  std::size_t bytes = (scan.delivery_mode ? 1 : 0) + (scan.priority ? 1 : 0);
  for (const auto& text : {scan.correlation_id, scan.reply_to, scan.expiration, scan.message_id})
    if (text) bytes += 1 + text->size();
  return bytes;
}

}  // namespace

bool has_field(std::string_view fields, std::string_view name) {
  TableWalk walk(fields);
  for (TableWalk::RawField field; walk.next(field);)
    if (field.name == name) return true;
  return false;
}

void write_overlaid(std::string& out, std::string_view raw, const PropertyScan& scan,
                    const PropertyOverlay& overlay) {
  constexpr unsigned has_more_flags = 0x0001, has_timestamp = 0x0040, has_headers = 0x2000;
  const unsigned flags = (WireReader(raw).u16() & ~has_more_flags) | has_headers |
                         (overlay.timestamp ? has_timestamp : 0);
  const std::size_t values = 2 + scan.extra_flag_bytes;
  out.clear();
  WireWriter<std::string> writer(out);
  writer.u16(static_cast<std::uint16_t>(flags));
  writer.raw(raw.substr(values, scan.headers_offset - values));

  const std::size_t table = out.size();
  writer.u32(0);
  TableWalk walk(scan.headers.value_or(std::string_view()));
  for (TableWalk::RawField field; walk.next(field);)
    if (!has_field(overlay.headers, field.name)) writer.raw(field.whole);
  writer.raw(overlay.headers);
  store_big_endian<4>(&out[table], out.size() - table - 4);

  std::string_view rest =
      raw.substr(scan.headers_offset + (scan.headers ? 4 + scan.headers->size() : 0));
  if (overlay.timestamp) {
    const std::size_t before = bytes_before_timestamp(scan);
    writer.raw(rest.substr(0, before));
    writer.u64(*overlay.timestamp);
    rest.remove_prefix(before + (scan.timestamp ? 8 : 0));
  }
  writer.raw(rest);
}

void erase_user_id(std::string& raw) {
  constexpr unsigned has_user_id = 0x0010;
  const unsigned flags = WireReader(raw).u16();
  if ((flags & has_user_id) == 0) return;
  const std::string_view user = scan_properties(raw).value().user_id.value_or("");
  raw.erase(static_cast<std::size_t>(user.data() - raw.data()) - 1, user.size() + 1);
  store_big_endian<2>(raw.data(), flags & ~has_user_id);
}

}  // namespace warren::amqp
