// TopicTable: the bindings of a topic exchange. Between an MQTT message and an MQTT subscription it
// matches the exact topic levels; every other pair is matched by routing key. A persistent value:
// copies share. docs/internals/decisions/0030-mqtt-subscriptions.md.
#pragma once

#include <span>
#include <string_view>

#include "broker/routing/headers_match.h"
#include "broker/routing/message.h"
#include "broker/routing/topic_trie.h"

namespace warren::routing {

// The binding argument that holds a subscription's exact topic filter.
constexpr char mqtt_filter_argument[] = "x-mqtt-filter";

// Whether `key` is the routing key of this MQTT topic or filter. Permissions are checked on the
// key, so a topic or a filter that differs from its key must be ignored.
bool is_key_of_mqtt_topic(std::string_view key, std::string_view topic);

class TopicTable {
 public:
  void add(std::string_view key, std::span<const HeaderField> arguments, const Target& target);
  void remove(std::string_view key, std::span<const HeaderField> arguments, const Target& target);
  void match(const Message& message, Matched& matched) const;

 private:
  void match_subscriptions(std::string_view key, Matched& matched) const;

  TopicTrie keys_;         // bindings without an MQTT filter
  TopicTrie filters_;      // the others, by their filters' levels
  TopicTrie filter_keys_;  // and also by key, if the key's words differ from these levels
};

}  // namespace warren::routing
