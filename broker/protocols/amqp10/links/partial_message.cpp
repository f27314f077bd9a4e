#include "broker/protocols/amqp10/links/partial_message.h"

#include <algorithm>
#include <utility>

namespace warren::amqp10 {

PartialMessage::PartialMessage(ConnectionContext& context, service::Publisher& publisher)
    : context_(context),
      publisher_(publisher),
      stall_(context.settings.stall_timeout, protocols::least_body_progress) {
  ++context_.partial_messages;
  decoder_.begin();
}

PartialMessage::~PartialMessage() {
  --context_.partial_messages;
  publisher_.end_receiving();
}

Checked<void> PartialMessage::add(std::string_view payload, bool is_reply) {
  received_bytes_ += payload.size();
  if (auto added = decoder_.add(payload, body_); !added)
    return std::unexpected(failure_of(added.error(), Failure::Scope::link));
  return reserve(is_reply);
}

// The final size is unknown. A connection can wait for memory only while it holds none, so its
// first message reserves a whole part. Further ones reserve what they receive, and may be refused.
Checked<void> PartialMessage::reserve(bool is_reply) {
  const Settings& settings = context_.settings;
  const std::uint64_t part = std::min(settings.body_part_bytes, settings.max_message_size);
  // Converted annotations can be far larger than their encoding.
  const std::uint64_t head = decoder_.memory_bytes(), all = head + received_bytes_;
  std::uint64_t needed = is_reply ? all : std::max(head, std::min(all, part));
  if (context_.partial_messages == 1 && reserved_bytes_ < service::uncharged_bytes &&
      all >= service::uncharged_bytes)
    needed = std::max(needed, part);
  if (needed <= reserved_bytes_) return {};
  const std::uint64_t more = needed - std::exchange(reserved_bytes_, needed);
  const std::uint64_t body_bytes = std::min(more, part);
  return checked(publisher_.begin_receiving({more - body_bytes, body_bytes, is_reply}));
}

Checked<void> PartialMessage::finish() {
  if (auto finished = decoder_.finish(); !finished)
    return std::unexpected(failure_of(finished.error(), Failure::Scope::link));
  return {};
}

Bytes PartialMessage::take_part() {
  Bytes part = Bytes::copy_of(body().substr(0, context_.settings.body_part_bytes));
  body_.erase(0, part.size());
  return part;
}

bool PartialMessage::check_stall(BootTime now) {
  service::Client& client = context_.client;
  if (client.flow_control().bodies().is_excessive() && !client.awaits_cluster())
    stall_.look(now, received_bytes_);
  else
    stall_.reset();
  return stall_.is_stalled();
}

}  // namespace warren::amqp10
