// SubscriptionTable: a connected session's copy of its subscriptions. Routing has already put a
// message into a queue; this table decides whether and how it is sent. Pure. MQTT 5 §3.3.4.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <span>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "broker/base/lazy.h"
#include "broker/protocols/mqtt/state/mqtt_inventory.h"
#include "broker/protocols/mqtt/subscriptions/filter_index.h"
#include "broker/protocols/mqtt/subscriptions/subscription.h"

namespace warren::mqtt {

struct QueuedMessage {
  std::string_view topic;
  std::string_view routing_key;
  bool has_exact_topic = true;  // false: the topic was derived from the key
  bool is_own = false;          // this client has published it
  bool is_in_qos0_queue = false;
  bool is_redelivered = false;
};

struct SubscriptionMatch {
  bool is_wanted = true;
  Qos qos = 0;  // the highest that the subscriptions allow
  bool keeps_retain = false;
  std::span<const std::uint32_t> ids;  // valid until the table's next call
};

SubscriptionMatch match_of(const Subscription& subscription);

class SubscriptionTable {
 public:
  using ByQueue = std::multimap<std::string_view, const Subscription*>;

  std::size_t size() const { return by_text_.size(); }
  const ByQueue& shared() const { return shared_; }
  // Without the queues.
  const MqttInventory& inventory() const { return inventory_; }

  void for_each(const auto& visit) const {
    for (const auto& [text, subscription] : by_text_)
      visit(subscription);
  }

  // These return null if there is none.
  const Subscription* find(std::string_view text) const;
  const Subscription* find_shared(std::string_view queue) const;
  // Also finds a subscription that is known only by its binding key.
  const Subscription* find_same(const Subscription& wanted) const;

  // Replaces a subscription with the same text.
  void put(Subscription subscription);
  void erase(std::string_view text);

  // For a message from one of the session's own queues.
  SubscriptionMatch match(const QueuedMessage& message);

 private:
  struct TextHash : std::hash<std::string_view> {
    using is_transparent = void;
  };
  // The subscriptions whose matches a lookup by topic cannot find, as in routing::TopicTable.
  struct Patterns {
    FilterIndex filters{FilterIndex::Syntax::topic};            // the exact ones
    FilterIndex filter_keys{FilterIndex::Syntax::routing_key};  // the same, for other protocols
    FilterIndex keys{FilterIndex::Syntax::routing_key};         // those that are not exact
  };
  using IndexChange = void (FilterIndex::*)(std::string_view, const Subscription&);

  void change_patterns(IndexChange change, const Subscription& subscription);
  void find_matches(const QueuedMessage& message);

  std::unordered_map<std::string, Subscription, TextHash, std::equal_to<>> by_text_;
  Lazy<Patterns> patterns_;
  ByQueue shared_;
  MqttInventory inventory_;
  std::vector<const Subscription*> matches_;
  std::vector<std::uint32_t> matched_ids_;
};

}  // namespace warren::mqtt
