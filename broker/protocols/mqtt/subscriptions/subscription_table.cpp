#include "broker/protocols/mqtt/subscriptions/subscription_table.h"

#include <algorithm>
#include <utility>

namespace warren::mqtt {

SubscriptionMatch match_of(const Subscription& subscription) {
  return {.qos = subscription.options.qos,
          .keeps_retain = subscription.options.retain_as_published,
          .ids = {&subscription.id, subscription.id == 0 ? 0u : 1u}};
}

const Subscription* SubscriptionTable::find(std::string_view text) const {
  const auto found = by_text_.find(text);
  return found == by_text_.end() ? nullptr : &found->second;
}

const Subscription* SubscriptionTable::find_shared(std::string_view queue) const {
  const auto found = shared_.find(queue);
  return found == shared_.end() ? nullptr : found->second;
}

const Subscription* SubscriptionTable::find_same(const Subscription& wanted) const {
  if (const Subscription* same = find(wanted.text); same != nullptr || wanted.is_shared())
    return same;
  return patterns_->keys.find(wanted.binding_key);
}

void SubscriptionTable::put(Subscription subscription) {
  erase(subscription.text);
  Subscription& stored = by_text_[subscription.text];
  stored = std::move(subscription);
  inventory_.add(stored.queue, stored.binding_key);
  if (stored.is_shared())
    shared_.emplace(stored.queue, &stored);
  else
    change_patterns(&FilterIndex::add, stored);
}

void SubscriptionTable::erase(std::string_view text) {
  const auto found = by_text_.find(text);
  if (found == by_text_.end()) return;
  const Subscription& stored = found->second;
  inventory_.remove(stored.queue, stored.binding_key);
  if (stored.is_shared())
    std::erase_if(shared_, [&](const auto& entry) { return entry.second == &stored; });
  else
    change_patterns(&FilterIndex::remove, stored);
  by_text_.erase(found);
}

void SubscriptionTable::change_patterns(IndexChange change, const Subscription& subscription) {
  const std::string& text = subscription.text;
  const std::string& key = subscription.binding_key;
  if (!subscription.is_exact) return std::invoke(change, patterns_.edit().keys, key, subscription);
  if (text.find_first_of("+#") != std::string::npos)
    std::invoke(change, patterns_.edit().filters, text, subscription);
  // A truncated key would match too much.
  if (text.find_first_of("+#.*") != std::string::npos && key.size() >= text.size())
    std::invoke(change, patterns_.edit().filter_keys, key, subscription);
}

void SubscriptionTable::find_matches(const QueuedMessage& message) {
  matches_.clear();
  patterns_->keys.match(message.routing_key, matches_);
  if (message.has_exact_topic)
    patterns_->filters.match(message.topic, matches_);
  else
    patterns_->filter_keys.match(message.routing_key, matches_);
  const Subscription* literal = find(message.topic);
  if (literal != nullptr && !literal->is_shared() &&
      std::ranges::find(matches_, literal) == matches_.end())
    matches_.push_back(literal);
}

SubscriptionMatch SubscriptionTable::match(const QueuedMessage& message) {
  SubscriptionMatch result{.is_wanted = false};
  bool is_bound_to_this_queue = false;
  matched_ids_.clear();
  find_matches(message);
  for (const Subscription* subscription : matches_) {
    const SubscriptionOptions& options = subscription->options;
    is_bound_to_this_queue |= (options.qos == 0) == message.is_in_qos0_queue;
    if (options.no_local && message.is_own) continue;
    result.is_wanted = true;
    result.qos = std::max(result.qos, options.qos);
    result.keeps_retain |= options.retain_as_published;
    if (subscription->id != 0) matched_ids_.push_back(subscription->id);
  }
  result.ids = matched_ids_;

  // Without such a subscription, it has changed since the message was queued, or another binding
  // has routed it. The client's own message is dropped, because it may have been No Local.
  if (message.is_own && !result.is_wanted && (is_bound_to_this_queue || !message.is_redelivered))
    return result;
  // A redelivery may have begun at QoS 1. One that began at QoS 2 is known by its reserved id.
  if (message.is_in_qos0_queue)
    result.qos = 0;
  else if (!is_bound_to_this_queue && (message.is_redelivered || !result.is_wanted))
    result.qos = 1;
  result.is_wanted = true;
  return result;
}

}  // namespace warren::mqtt
