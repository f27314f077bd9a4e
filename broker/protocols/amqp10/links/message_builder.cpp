#include "broker/protocols/amqp10/links/message_builder.h"

#include <fmt/format.h>
#include <algorithm>
#include <cstdint>
#include "broker/runtime/system_clock.h"

namespace warren::amqp10 {

namespace {

// The annotations of the JMS mapping and of ActiveMQ. Not positive: no delay.
std::int64_t requested_delay_ms(Value annotations) {
  const Value time = annotations.find("x-opt-delivery-time");
  if (time.is_null()) return annotations.find("x-opt-delivery-delay").as_integer().value_or(0);
  const std::int64_t due = time.as_timestamp().value_or(time.as_integer().value_or(0));
  const auto now = static_cast<std::int64_t>(runtime::wall_ms_now());
  return std::max(due, now) - now;
}

Checked<void> add_delay(Value annotations, service::Message& message, std::string& edited) {
  const std::int64_t delay_ms = requested_delay_ms(annotations);
  if (delay_ms <= 0) return {};
  const amqp::HeaderEdit edits[] = {{"x-delay", amqp::FieldValue(delay_ms)}};
  Result<std::string> delayed = amqp::edit_headers(message.raw_properties, edits);
  if (!delayed) return link_failure(condition::invalid_field, delayed.error().text);
  edited = *std::move(delayed);
  const Result<amqp::PropertyScan> scan = amqp::scan_properties(edited);
  if (!scan) return link_failure(condition::invalid_field, scan.error().text);
  message.raw_properties = edited;
  message.properties = *scan;
  return {};
}

// JMS clients send a destination's plain name, and its type in an annotation.
JmsType annotated_jms_type(Value annotations) {
  const std::optional<std::int64_t> code = annotations.find("x-opt-jms-dest").as_integer();
  if (!code) return JmsType::none;
  if (code == 1) return JmsType::topic;
  if (code == 2) return JmsType::temporary_queue;
  return code == 3 ? JmsType::temporary_topic : JmsType::queue;
}

}  // namespace

Checked<void> MessageBuilder::build(const MessageDecoder& decoder, service::Message& message,
                                    std::string& edited) {
  const Sections& sections = decoder.sections();
  if (is_anonymous_)
    if (auto read = read_to(sections); !read) return read;
  message.exchange = address_.exchange;
  message.routing_key = address_.key;
  if (address_.kind == Address::Kind::exchange_by_subject)
    message.routing_key = sections.properties.subject.value_or("");
  if (message.routing_key.size() > longest_address_part)
    return link_failure(condition::invalid_field, "the subject is too long for a routing key");
  message.raw_properties = decoder.raw_properties();
  message.properties = decoder.scan();
  message.native = decoder.native();
  if (sections.message_annotations.is_null() || message.properties.has_delay) return {};
  return add_delay(sections.message_annotations, message, edited);
}

Checked<void> MessageBuilder::read_to(const Sections& sections) {
  const Properties& properties = sections.properties;
  const JmsType type = annotated_jms_type(sections.message_annotations);
  if (!properties.to)
    return link_failure(condition::precondition_failed,
                        "a message on a link without a target address needs 'to'");
  if (last_to_ == *properties.to && jms_type_ == type) return {};
  std::optional<Address> parsed = type == JmsType::none
                                      ? parse_message_address(*properties.to)
                                      : parse_target_address(*properties.to, type);
  if (!parsed)
    return link_failure(condition::precondition_failed,
                        fmt::format("bad 'to' address string: {}", *properties.to));
  address_ = *std::move(parsed);
  last_to_ = *properties.to;
  jms_type_ = type;
  return {};
}

}  // namespace warren::amqp10
