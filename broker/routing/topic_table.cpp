#include "broker/routing/topic_table.h"

#include <algorithm>

namespace warren::routing {

namespace {

constexpr std::size_t longest_routing_key = 255;

// Empty if the binding has no usable filter. The limit on levels bounds the trie's depth.
std::string_view mqtt_filter_of(std::string_view key, std::span<const HeaderField> arguments) {
  for (const HeaderField& argument : arguments)
    if (argument.name == mqtt_filter_argument && is_key_of_mqtt_topic(key, argument.value) &&
        std::ranges::count(argument.value, '/') <= std::ptrdiff_t{longest_routing_key})
      return argument.value;
  return {};
}

// A truncated key would match too much.
bool needs_match_by_key(std::string_view filter) {
  return filter.size() <= longest_routing_key && (filter.contains('.') || filter.contains('*'));
}

}  // namespace

bool is_key_of_mqtt_topic(std::string_view key, std::string_view topic) {
  constexpr std::string_view sparkplug_dot = "___";
  constexpr std::size_t longest_character = 4;
  std::size_t at = 0;
  for (const char byte : topic) {
    if (at == key.size()) return at + longest_character > longest_routing_key;
    if (key[at] == (byte == '/' ? '.' : byte == '+' ? '*' : byte))
      ++at;
    else if (byte == '.' && topic.starts_with("sp") && key.substr(at).starts_with(sparkplug_dot))
      at += sparkplug_dot.size();
    else
      return false;
  }
  return !topic.empty() && at == key.size();
}

void TopicTable::add(std::string_view key, std::span<const HeaderField> arguments,
                     const Target& target) {
  const std::string_view filter = mqtt_filter_of(key, arguments);
  if (filter.empty()) return keys_.add(key, target);
  filters_.add(filter, target, TopicSyntax::mqtt);
  if (needs_match_by_key(filter)) filter_keys_.add(key, target);
}

void TopicTable::remove(std::string_view key, std::span<const HeaderField> arguments,
                        const Target& target) {
  const std::string_view filter = mqtt_filter_of(key, arguments);
  if (filter.empty()) return keys_.remove(key, target);
  filters_.remove(filter, target, TopicSyntax::mqtt);
  if (needs_match_by_key(filter)) filter_keys_.remove(key, target);
}

void TopicTable::match(const Message& message, Matched& matched) const {
  keys_.match(message.routing_key, matched);
  if (is_key_of_mqtt_topic(message.routing_key, message.mqtt_topic))
    filters_.match(message.mqtt_topic, matched, TopicSyntax::mqtt);
  else
    match_subscriptions(message.routing_key, matched);
  for (const std::string& key : message.copies) {
    keys_.match(key, matched);
    match_subscriptions(key, matched);
  }
}

void TopicTable::match_subscriptions(std::string_view key, Matched& matched) const {
  filters_.match(key, matched);
  filter_keys_.match(key, matched);
}

}  // namespace warren::routing
