#include "broker/service/publish/sequence_guard.h"

#include <algorithm>
#include <functional>
#include <string_view>

namespace warren::service {

SequenceGuard::Number SequenceGuard::number_of(const Numbered& message) {
  const std::hash<std::string_view> hash;
  return {hash(message.sequence.publisher), message.sequence.sequence,
          hash(message.exchange) * 31 + hash(message.routing_key)};
}

Error SequenceGuard::refusal() {
  return {ReplyCode::internal_error,
          "messages with x-publisher-sequence may have been lost while this node was cut off: "
          "connect again, and publish all unconfirmed messages in order"};
}

Result<void> SequenceGuard::admit(const Numbered& message, PublishTag tag) {
  const Number number = number_of(message);
  const auto [publisher, sequence, destination] = number;
  if (has_lost_all_ ||
      lost_.lower_bound({publisher, 0, 0}) != lost_.lower_bound({publisher, sequence, 0}))
    return std::unexpected(refusal());
  lost_.erase(number);
  if (tag == 0) return {};
  in_doubt_.erase(number);
  sent_.push_back({tag, number});
  return {};
}

SequenceGuard::Sent* SequenceGuard::find(PublishTag tag) {
  const auto found = std::partition_point(sent_.begin(), sent_.end(),
                                          [tag](const Sent& one) { return one.tag < tag; });
  return found != sent_.end() && found->tag == tag ? &*found : nullptr;
}

void SequenceGuard::doubt(Number number) {
  if (in_doubt_.size() < max_in_doubt)
    in_doubt_.insert(number);
  else
    doubts_all_ = true;
}

void SequenceGuard::on_timed_out(PublishTag tag) {
  if (const Sent* sent = find(tag)) doubt(sent->number);
}

void SequenceGuard::on_answered(PublishTag tag) {
  if (Sent* sent = find(tag)) sent->is_answered = true;
  while (!sent_.empty() && sent_.front().is_answered)
    sent_.pop_front();
}

void SequenceGuard::on_session_lost() {
  for (const Sent& sent : sent_)
    if (!sent.is_answered) doubt(sent.number);
  sent_.clear();
  lost_ = in_doubt_;
  has_lost_all_ = doubts_all_;
}

}  // namespace warren::service
