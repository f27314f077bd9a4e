#include "broker/ctl/backup/restore/record_sender.h"

#include <fmt/format.h>

#include <algorithm>
#include <optional>
#include <string>
#include <string_view>

#include "broker/ctl/backup/restore/batch_cut.h"
#include "broker/ctl/progress.h"
#include "broker/log/batch_header.h"

namespace warren::ctl::backup {

namespace {

constexpr std::size_t restore_request_bytes = 4u << 20;
constexpr std::size_t cut_part_bytes = 1u << 20;
constexpr std::size_t items_per_offset = 64;  // each offset takes a commit of its own

// Returns nothing unless `native` is the header of a named writer's batch.
std::optional<std::string> header_without_writer(std::string_view native) {
  auto header = log::BatchHeader::decode(native);
  if (!header || header->producer.empty()) return std::nullopt;
  header->producer = header->sequences = {};
  header->previous_id.reset();
  return header->encode();
}

}  // namespace

Checked<> RecordSender::send(const Destination& to, queue::IndexRecord record, std::uint64_t index,
                             ContentStore& store) {
  using Kind = queue::IndexRecord::Kind;
  // Appended messages get new offsets, to which the saved consumer offsets do not apply.
  if (to.has_messages && record.kind == Kind::consumer_offset) return {};
  const auto cut = cut_saved_batch(record, store);
  if (!cut) return std::unexpected(cut.error());
  if (to.has_messages && record.kind == Kind::in_stream) record.number = 0;
  // A batch raises its writer's sequence. If that writer was deleted and has started again, the
  // stream would then discard its new messages.
  const bool omits_writer =
      record.kind == Kind::in_stream && (to.has_messages || record.id.entry <= state_entry_);
  if (*cut) {
    std::string native = (*cut)->native;
    if (omits_writer) native = header_without_writer(native).value_or(native);
    return send_whole(to, std::move(record), index, {.body = (*cut)->body, .native = native});
  }
  queue::RestoreItem item{to.vhost, to.name, to.is_hidden};
  if (!record.parts.empty()) item.upload = random_number();
  for (const queue::BodyPart& part : record.parts) {
    item.record = {Kind::body_part, record.queue, part.at};
    if (auto done = add(item, index, store); !done) return done;
  }
  messages_ += record.messages();
  item.record = std::move(record);
  return omits_writer ? add_without_writer(item, index, store) : add(item, index, store);
}

Checked<> RecordSender::send_whole(const Destination& to, queue::IndexRecord record,
                                   std::uint64_t index, queue::Content content) {
  queue::RestoreItem item{to.vhost, to.name, to.is_hidden};
  std::string_view& body = content.body;
  if (body.size() > cut_part_bytes) item.upload = random_number();
  record.parts.clear();
  for (; body.size() > cut_part_bytes; body.remove_prefix(cut_part_bytes)) {
    record.parts.push_back({record.id, cut_part_bytes});
    item.record = {queue::IndexRecord::Kind::body_part, record.queue, record.id};
    if (auto done = add(item, index, {.body = body.substr(0, cut_part_bytes)}); !done) return done;
  }
  messages_ += record.messages();
  item.record = std::move(record);
  return add(item, index, content);
}

Checked<> RecordSender::add(queue::RestoreItem& item, std::uint64_t index, ContentStore& store) {
  if (item.record.kind != queue::IndexRecord::Kind::consumer_offset) {
    const auto content = store.read(item.record.id);
    if (!content) return std::unexpected(content.error());
    item.content = *content;
  }
  return append(item, index);
}

Checked<> RecordSender::add(queue::RestoreItem& item, std::uint64_t index,
                            const queue::Content& content) {
  ByteWriter saved;
  queue::encode_saved_content(saved, content);
  item.content = ByteReader(saved.str()).string();
  return append(item, index);
}

Checked<> RecordSender::add_without_writer(queue::RestoreItem& item, std::uint64_t index,
                                           ContentStore& store) {
  const auto saved = store.read(item.record.id);
  if (!saved) return std::unexpected(saved.error());
  item.content = *saved;
  auto content = queue::decode_saved_content(*saved);
  const auto native = content ? header_without_writer(content->native) : std::nullopt;
  if (!native) return append(item, index);
  content->native = *native;
  return add(item, index, *content);
}

Checked<> RecordSender::append(const queue::RestoreItem& item, std::uint64_t index) {
  const bool is_offset = item.record.kind == queue::IndexRecord::Kind::consumer_offset;
  item.encode(request_);
  if (restore_id_ != 0) request_.varint(index);
  items_ += is_offset ? items_per_offset : 1;
  if (items_ < queue::RestoreItem::max_per_request && request_.size() < restore_request_bytes)
    return {};
  return flush();
}

Checked<> RecordSender::flush() {
  if (in_flight_.valid())
    if (auto done = in_flight_.get(); !done) return done;
  if (std::exchange(items_, 0) == 0) return {};
  Call call{"POST", "/api/warren/backup/restore", std::exchange(request_, {}).take()};
  if (restore_id_ != 0) call.path += fmt::format("?id={}", restore_id_);
  in_flight_ = std::async(std::launch::async,
                          [this, call = std::move(call), messages = std::exchange(messages_, 0)] {
                            return post(call, messages);
                          });
  if (Clock::now() >= progress_.reported.load() + std::chrono::seconds(5)) {
    say(options_,
        fmt::format("  {} messages, {}", progress_.messages.load(), in_mib(progress_.bytes)));
    progress_.reported = Clock::now();
  }
  return {};
}

// Even with positions it is not repeated here, because the parts of a large body have none.
Checked<> RecordSender::post(const Call& call, std::uint64_t messages) const {
  const Checked<Reply> reply = call_node(options_, call, Repeatable::no);
  if (!reply) return std::unexpected(reply.error());
  const std::uint64_t skipped = json_util::count_at(reply->body, "skipped").value_or(0);
  progress_.skipped += skipped;
  progress_.messages += messages - std::min(messages, skipped);
  progress_.bytes += call.body.size();
  return {};
}

Checked<> RecordSender::finish() {
  const Checked<> started = flush();
  return started ? flush() : started;
}

}  // namespace warren::ctl::backup
