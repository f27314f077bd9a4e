#include "broker/protocols/mqtt/subscriptions/subscription_table.h"

#include <algorithm>
#include <utility>

#include "broker/mqtt_codec/topic.h"

namespace warren::mqtt {

namespace {

bool subscription_matches(const Subscription& subscription, const QueuedMessage& message) {
  if (subscription.is_exact && message.has_exact_topic)
    return topic_matches(subscription.text, message.topic);
  return routing_key_matches(subscription.binding_key, message.routing_key);
}

}  // namespace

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
  for (const Subscription* subscription : shared_)
    if (subscription->queue == queue) return subscription;
  return nullptr;
}

const Subscription* SubscriptionTable::find_same(const Subscription& wanted) const {
  if (const Subscription* same = find(wanted.text); same != nullptr || wanted.is_shared())
    return same;
  for (const Subscription* subscription : patterns_)
    if (!subscription->is_exact && subscription->binding_key == wanted.binding_key)
      return subscription;
  return nullptr;
}

void SubscriptionTable::put(Subscription subscription) {
  erase(subscription.text);
  Subscription& stored = by_text_[subscription.text];
  stored = std::move(subscription);
  if (stored.is_shared())
    shared_.push_back(&stored);
  else if (!stored.is_exact || stored.text.find_first_of("+#.*") != std::string::npos)
    patterns_.push_back(&stored);
}

void SubscriptionTable::erase(std::string_view text) {
  const auto found = by_text_.find(text);
  if (found == by_text_.end()) return;
  std::erase(shared_, &found->second);
  std::erase(patterns_, &found->second);
  by_text_.erase(found);
}

SubscriptionMatch SubscriptionTable::match(const QueuedMessage& message) {
  SubscriptionMatch result{.is_wanted = false};
  bool is_bound_to_this_queue = false;
  matched_ids_.clear();
  const auto add = [&](const Subscription& subscription) {
    const SubscriptionOptions& options = subscription.options;
    is_bound_to_this_queue |= (options.qos == 0) == message.is_in_qos0_queue;
    if (options.no_local && message.is_own) return;
    result.is_wanted = true;
    result.qos = std::max(result.qos, options.qos);
    result.keeps_retain |= options.retain_as_published;
    if (subscription.id != 0) matched_ids_.push_back(subscription.id);
  };
  const Subscription* literal = find(message.topic);
  if (literal != nullptr && !literal->is_shared()) add(*literal);
  for (const Subscription* pattern : patterns_)
    if (pattern != literal && subscription_matches(*pattern, message)) add(*pattern);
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
