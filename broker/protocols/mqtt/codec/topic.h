// Topic names and topic filters: validation, matching, and translation to and from AMQP routing
// keys. Pure: any thread. MQTT 5 §4.7 and §4.8;
// docs/internals/decisions/0030-mqtt-subscriptions.md.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

namespace warren::mqtt {

// Every node keeps each filter in memory, with one trie node for each level.
constexpr std::size_t max_filter_bytes = 4096;
constexpr std::size_t max_filter_levels = 128;

// Does not check the UTF-8 encoding.
bool is_valid_filter(std::string_view filter);

// REQUIRES: the filter is valid.
bool topic_matches(std::string_view filter, std::string_view topic);

struct ParsedFilter {
  std::string_view share_name;  // empty unless the subscription is shared
  std::string_view filter;
};
// Parses FILTER or $share/NAME/FILTER. Returns nothing if it is invalid.
std::optional<ParsedFilter> parse_filter(std::string_view text);

// Replaces `key` with the translation of a topic or a filter, truncated to 255 bytes. With
// `sparkplug`, the dot in a first level such as "spBv1.0" becomes "___".
void to_routing_key(std::string_view topic, bool sparkplug, std::string& key);
// Replaces `topic` with a valid topic name. Bytes that a topic may not contain become '_', and the
// empty key becomes "/".
void to_topic(std::string_view key, bool sparkplug, std::string& topic);
std::string filter_of_binding_key(std::string_view key, bool sparkplug);

}  // namespace warren::mqtt
