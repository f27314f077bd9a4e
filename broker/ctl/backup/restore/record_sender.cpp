#include "broker/ctl/backup/restore/record_sender.h"

#include <fmt/format.h>

#include "broker/ctl/progress.h"

namespace warren::ctl::backup {

namespace {

constexpr std::size_t restore_request_bytes = 4u << 20;
constexpr std::size_t items_per_offset = 64;  // each offset takes a commit of its own

}  // namespace

Checked<> RecordSender::send(const Destination& to, queue::IndexRecord record,
                             ContentStore& store) {
  using Kind = queue::IndexRecord::Kind;
  // Appended messages get new offsets, to which the saved consumer offsets do not apply.
  if (to.has_messages && record.kind == Kind::consumer_offset) return {};
  if (to.has_messages && record.kind == Kind::in_stream) record.number = 0;
  queue::RestoreItem item{to.vhost, to.name, to.is_hidden};
  if (!record.parts.empty()) item.upload = random_number();
  for (const queue::BodyPart& part : record.parts) {
    item.record = {Kind::body_part, record.queue, part.at};
    if (auto done = add(item, store); !done) return done;
  }
  progress_.messages += record.is_message() ? 1 : 0;
  item.record = std::move(record);
  return add(item, store);
}

Checked<> RecordSender::add(queue::RestoreItem& item, ContentStore& store) {
  const bool is_offset = item.record.kind == queue::IndexRecord::Kind::consumer_offset;
  if (!is_offset && item.record.kind != queue::IndexRecord::Kind::part_state) {
    const auto content = store.read(item.record.id);
    if (!content) return std::unexpected(content.error());
    item.content = *content;
  }
  item.encode(request_);
  items_ += is_offset ? items_per_offset : 1;
  if (items_ < queue::RestoreItem::max_per_request && request_.size() < restore_request_bytes)
    return {};
  return flush();
}

Checked<> RecordSender::flush() {
  if (in_flight_.valid()) {
    const Checked<Reply> reply = in_flight_.get();
    if (!reply) return std::unexpected(reply.error());
    progress_.skipped += json_util::count_at(reply->body, "skipped").value_or(0);
  }
  if (std::exchange(items_, 0) == 0) return {};
  progress_.bytes += request_.size();
  Call call{"POST", "/api/warren/backup/restore", std::exchange(request_, {}).take()};
  in_flight_ = std::async(std::launch::async, [&options = options_, call = std::move(call)] {
    return call_node(options, call, Repeatable::no);
  });
  if (Clock::now() >= progress_.reported.load() + std::chrono::seconds(5)) {
    say(options_,
        fmt::format("  {} messages, {}", progress_.messages.load(), in_mib(progress_.bytes)));
    progress_.reported = Clock::now();
  }
  return {};
}

Checked<> RecordSender::finish() {
  const Checked<> started = flush();
  return started ? flush() : started;
}

}  // namespace warren::ctl::backup
