#include "broker/protocols/mqtt/subscriptions/publish_writer.h"

#include <algorithm>
#include <bit>
#include <memory>
#include <utility>

#include "broker/base/utf8.h"
#include "broker/catalog/restored_cluster.h"
#include "broker/protocols/mqtt/codec/encode.h"
#include "broker/protocols/mqtt/codec/topic.h"
#include "broker/runtime/log.h"

namespace warren::mqtt {

OutboundMessage PublishWriter::prepare(const queue::Content& content, std::string_view properties,
                                       std::span<const queue::BodyPart> parts) {
  const std::uint64_t now_ms =
      context_.version == Version::v5 ? context_.client.context().reactor().wall_ms() : 0;
  const auto convert = [&](const Standstills& standstills) {
    return converter_.convert({content.routing_key, properties, content.native,
                               parts.empty() ? content.body : std::string_view()},
                              {context_.version, context_.settings.exchange, now_ms, &standstills});
  };
  ConvertedDelivery converted = convert(no_standstills);
  // Only a message that expires is worth a look into the catalog.
  if (converted.publish.message_expiry_s)
    if (const Standstills standstills = catalog::standstills(context_.client.context().catalog());
        !standstills.empty())
      converted = convert(standstills);
  OutboundMessage message{.content = content,
                          .publish = converted.publish,
                          .payload_bytes = content.body.size(),
                          .has_exact_topic = !converted.publish.topic.empty(),
                          .is_own = converted.publisher_id == context_.client_id,
                          .has_parts = !parts.empty(),
                          .is_payload_converted = parts.empty() && converted.is_payload_converted,
                          .value_properties = converted.value_properties};
  if (message.is_payload_converted) message.payload_bytes = message.publish.payload.size();
  for (const queue::BodyPart& part : parts)
    message.payload_bytes += part.size;
  if (!message.has_exact_topic) {
    to_topic(content.routing_key, context_.settings.sparkplug, derived_topic_);
    message.publish.topic = derived_topic_;
  }
  return message;
}

bool PublishWriter::fits(const OutboundMessage& message) const {
  return publish_size(context_.version, message.publish, message.payload_bytes) <=
         context_.maximum_packet_size;
}

void PublishWriter::report_too_large(const OutboundMessage& message) {
  if (!std::has_single_bit(++too_large_count_)) return;
  runtime::log_warning(
      "connection {}: MQTT client '{}' in vhost '{}' does not get a message for topic '{}', "
      "because its {} bytes exceed the client's Maximum Packet Size of {}. Raise that, or publish "
      "smaller messages. Such messages so far: {}, logged whenever the number doubles",
      context_.client.name(), context_.client_id, context_.client.login().vhost(),
      utf8_prefix(message.publish.topic, UINT8_MAX),
      publish_size(context_.version, message.publish, message.payload_bytes),
      context_.maximum_packet_size, too_large_count_);
}

void PublishWriter::write(OutboundMessage& message) {
  const std::string_view key = message.content.routing_key;
  if (!context_.settings.exact_topics && key.size() >= message.publish.topic.size()) {
    to_topic(key, context_.settings.sparkplug, derived_topic_);
    message.publish.topic = derived_topic_;
  }
  if (context_.topic_alias_maximum > 0) apply_alias(message);
  Output& output = context_.output;
  if (message.has_parts && message.value_properties)
    return output.begin_large_value(
        std::make_unique<LargeValue>(context_.version, message.publish, *message.value_properties,
                                     message.payload_bytes, context_.maximum_packet_size));
  encode_publish_head(output.packets(), context_.version, message.publish, message.payload_bytes);
  if (message.has_parts)
    output.begin_large_payload();
  else if (message.is_payload_converted)
    output.packets().append(message.publish.payload);
  else
    output.payload(message.content);
  output.mark_delivered();
}

// The first topics keep their aliases until the connection ends.
void PublishWriter::apply_alias(OutboundMessage& message) {
  constexpr std::size_t most_aliases = 256, longest_topic = 1024;  // they bound time and memory
  const std::string_view topic = message.publish.topic;
  const auto index = static_cast<std::size_t>(std::find(aliases_.begin(), aliases_.end(), topic) -
                                              aliases_.begin());
  if (index >= std::min(context_.topic_alias_maximum, context_.settings.topic_alias_maximum) ||
      index >= most_aliases || topic.size() > longest_topic)
    return;
  const bool is_known = index < aliases_.size();
  OutboundMessage aliased = message;
  aliased.publish.topic_alias = static_cast<std::uint16_t>(index + 1);
  if (is_known) aliased.publish.topic = {};
  if (!fits(aliased)) return;
  message.publish = aliased.publish;
  if (!is_known) aliases_.emplace_back(topic);
}

void PublishWriter::rest() {
  std::exchange(converter_, {});
}

}  // namespace warren::mqtt
