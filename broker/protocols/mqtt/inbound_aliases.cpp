#include "broker/protocols/mqtt/inbound_aliases.h"

namespace warren::mqtt {

Decoded<void> InboundAliases::resolve(Publish& publish) {
  if (publish.topic_alias == 0) return {};
  if (publish.topic_alias > maximum_)
    return packet_error(ReasonCode::topic_alias_invalid, "the topic alias exceeds the maximum");
  std::string& topic = topics_[publish.topic_alias];
  if (publish.topic.empty()) {
    if (topic.empty()) return packet_error(ReasonCode::protocol_error, "unknown topic alias");
    publish.topic = topic;
  } else if (topic != publish.topic) {
    // Enough for one topic of the largest size, beside ordinary ones.
    const std::size_t limit = (64u << 10) + std::size_t{256} * maximum_;
    topic_bytes_ = topic_bytes_ - topic.size() + publish.topic.size();
    if (topic_bytes_ > limit)
      return packet_error(ReasonCode::quota_exceeded, "the aliased topics are too long");
    std::string(publish.topic).swap(topic);
  }
  return {};
}

}  // namespace warren::mqtt
