#include "broker/selector/amqp10_fields.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <bitset>

#include "broker/amqp10_codec/field_conversion.h"
#include "broker/amqp10_codec/percent_encoding.h"
#include "broker/amqp10_codec/sections.h"

namespace warren::selector {

struct Amqp10Fields::Known {
  // How the stored value becomes the one that is compared.
  enum class Rule : std::uint8_t {
    unchanged,
    id,
    address,
    durable,
    priority,
    jms_delivery_mode,
    jms_priority,
    jms_time,
    jms_message_id,
    jms_correlation_id,
  };

  Section section;
  std::string_view name;
  std::optional<std::size_t> position;  // in the properties section; none for the header's fields
  std::string_view basic_name;          // of the 0-9-1 property; empty: there is none
  Rule rule = Rule::unchanged;
};

namespace {

using Section = Amqp10Fields::Section;
using Rule = Amqp10Fields::Known::Rule;
using Texts = Amqp10Fields::Texts;

constexpr std::size_t amqp10_property_count = 13;
constexpr std::string_view uuid_prefix = "urn:uuid:";

constexpr auto known_fields = std::to_array<Amqp10Fields::Known>(
    {{Section::header, "durable", std::nullopt, "delivery_mode", Rule::durable},
     {Section::header, "priority", std::nullopt, "priority", Rule::priority},
     {Section::properties, "message_id", 0, "message_id", Rule::id},
     {Section::properties, "user_id", 1, "user_id"},
     {Section::properties, "to", 2, ""},
     {Section::properties, "subject", 3, ""},
     {Section::properties, "reply_to", 4, "reply_to", Rule::address},
     {Section::properties, "correlation_id", 5, "correlation_id", Rule::id},
     {Section::properties, "content_type", 6, "content_type"},
     {Section::properties, "content_encoding", 7, "content_encoding"},
     {Section::properties, "absolute_expiry_time", 8, ""},
     {Section::properties, "creation_time", 9, "timestamp"},
     {Section::properties, "group_id", 10, "app_id"},
     {Section::properties, "group_sequence", 11, ""},
     {Section::properties, "reply_to_group_id", 12, ""},
     {Section::jms, "JMSDeliveryMode", std::nullopt, "delivery_mode", Rule::jms_delivery_mode},
     {Section::jms, "JMSPriority", std::nullopt, "priority", Rule::jms_priority},
     {Section::jms, "JMSMessageID", 0, "message_id", Rule::jms_message_id},
     {Section::jms, "JMSXUserID", 1, "user_id"},
     {Section::jms, "JMSType", 3, ""},
     {Section::jms, "JMSCorrelationID", 5, "correlation_id", Rule::jms_correlation_id},
     {Section::jms, "JMSExpiration", 8, "", Rule::jms_time},
     {Section::jms, "JMSTimestamp", 9, "timestamp", Rule::jms_time},
     {Section::jms, "JMSXGroupID", 10, "app_id"},
     {Section::jms, "JMSXGroupSeq", 11, ""}});

std::string_view keep(Texts& texts, std::string text) {
  return texts.emplace_front(std::move(text));
}

Number number_or(const Value& value, Number absent) {
  const auto* number = std::get_if<Number>(&value);
  return number != nullptr ? *number : absent;
}

// A 0-9-1 id in the form of a UUID's URN is delivered as a UUID.
amqp10::Value id_from_basic(std::string_view text, Texts& texts) {
  constexpr std::uint8_t uuid_code = 0x98;
  if (std::array<char, 16> uuid{}; amqp10::parse_uuid_urn(text, uuid))
    return {uuid_code, keep(texts, std::string(uuid.data(), uuid.size()))};
  return amqp10::Value::of_string(text);
}

// The string that a JMS application sees.
Value jms_id(amqp10::Value id, bool needs_prefix, Texts& texts) {
  if (const auto text = id.as_text()) {
    if (!needs_prefix || text->starts_with("ID:")) return *text;
    return keep(texts, fmt::format("ID:AMQP_NO_PREFIX:{}", *text));
  }
  if (const auto number = id.as_unsigned())
    return keep(texts, fmt::format("ID:AMQP_ULONG:{}", *number));
  if (id.type() == amqp10::Type::uuid) {
    std::string urn;
    amqp10::append_uuid_urn(urn, id.content());
    return keep(texts, "ID:AMQP_UUID:" + urn.substr(uuid_prefix.size()));
  }
  if (id.type() != amqp10::Type::binary) return Null{};
  constexpr std::string_view digits = "0123456789ABCDEF";
  std::string text = "ID:AMQP_BINARY:";
  for (const char byte : id.content())
    text += {digits[(byte >> 4) & 15], digits[byte & 15]};
  return keep(texts, std::move(text));
}

Value from_native(Rule rule, amqp10::Value value, Texts& texts) {
  if (rule == Rule::jms_message_id || rule == Rule::jms_correlation_id)
    return jms_id(value, rule == Rule::jms_message_id, texts);
  if (rule == Rule::jms_time) return number_or(from_amqp10(value), 0);
  return from_amqp10(value);
}

Value from_basic(Rule rule, const Value& value, Texts& texts) {
  constexpr Number persistent = 2, default_priority = 4, highest_jms_priority = 9;
  const auto* text = std::get_if<std::string_view>(&value);
  switch (rule) {
    case Rule::unchanged:
      break;
    case Rule::id:
    case Rule::jms_message_id:
    case Rule::jms_correlation_id:
      if (text == nullptr) break;
      return from_native(rule, id_from_basic(*text, texts), texts);
    case Rule::address:
      if (text == nullptr) break;
      return keep(texts, "/queues/" + amqp10::percent_encode(*text));
    case Rule::durable:
      return number_or(value, 0) == persistent;
    case Rule::jms_delivery_mode:
      return std::string_view(number_or(value, 0) == persistent ? "PERSISTENT" : "NON_PERSISTENT");
    case Rule::priority:
      return number_or(value, default_priority);
    case Rule::jms_priority:
      return std::min(number_or(value, default_priority), highest_jms_priority);
    case Rule::jms_time:
      return number_or(value, 0);
  }
  // Tables and arrays do not become application properties.
  return std::holds_alternative<Opaque>(value) ? Value(Null{}) : value;
}

}  // namespace

Value from_amqp10(amqp10::Value value) {
  if (value.is_null()) return Null{};
  if (const auto text = value.as_text()) return *text;
  if (const auto number = value.as_integer()) return Number(*number);
  if (const auto number = value.as_unsigned()) return Number(*number);
  if (const auto number = value.as_double()) return Number(*number);
  if (const auto number = value.as_timestamp()) return Number(*number);
  if (const auto flag = value.as_bool()) return *flag;
  if (value.type() == amqp10::Type::binary || value.type() == amqp10::Type::uuid)
    return value.content();
  return Opaque{};
}

std::optional<std::size_t> Amqp10Fields::add(Section section, std::string_view name) {
  for (const Known& known : known_fields) {
    if (known.section != section || known.name != name) continue;
    for (std::size_t i = 0; i < fields_.size(); ++i)
      if (fields_[i].known == &known) return i;
    fields_.push_back({&known, std::nullopt});
    if (const auto property = MessageFields::property_of(known.basic_name))
      fields_.back().basic = basic_.add_property(*property);
    reads_header_ |= !known.position;
    return fields_.size() - 1;
  }
  return std::nullopt;
}

std::size_t Amqp10Fields::add_application_property(std::string_view name) {
  const auto [at, is_new] = application_properties_.try_emplace(std::string(name), fields_.size());
  if (!is_new) return at->second;
  fields_.push_back({nullptr, std::nullopt});
  // Headers with this prefix become message annotations.
  if (!name.starts_with("x-")) fields_.back().basic = basic_.add_header(name);
  return at->second;
}

MessageFields::Values Amqp10Fields::read(const Candidate& message, Texts& texts) const {
  const bool is_native = amqp10::is_amqp10_native(message.native);
  const MessageFields::Values basic =
      basic_.read(!is_native || reads_header_ ? message.properties : std::string_view());
  const amqp10::NativeSlice slice = amqp10::split_native(message.native);
  std::array<amqp10::Value, amqp10_property_count> properties;
  amqp10::Items items = slice.properties.described().items();
  for (amqp10::Value& property : properties)
    property = items.next();

  MessageFields::Values values(fields_.size());
  read_application_properties(slice.application_properties, values);
  for (std::size_t i = 0; i < fields_.size(); ++i) {
    const auto& [known, index] = fields_[i];
    if (is_native && known == nullptr) continue;
    const Rule rule = known != nullptr ? known->rule : Rule::unchanged;
    values[i] = is_native && known->position
                    ? from_native(rule, properties[*known->position], texts)
                    : from_basic(rule, index ? basic[*index] : Value(Null{}), texts);
  }
  return values;
}

// If a key is repeated, its first value counts.
void Amqp10Fields::read_application_properties(amqp10::Value map,
                                               MessageFields::Values& values) const {
  std::bitset<MessageFields::limit> found;
  amqp10::Items items = map.items();
  amqp10::Value key, value;
  while (found.count() < application_properties_.size() && items.next(key, value)) {
    const auto name = key.as_text();
    if (!name) continue;
    const auto at = application_properties_.find(*name);
    if (at == application_properties_.end() || found.test(at->second)) continue;
    found.set(at->second);
    values[at->second] = from_amqp10(value);
  }
}

}  // namespace warren::selector
