#include "broker/queue_group/session/holdings.h"

#include <algorithm>
#include <set>
#include <tuple>
#include <utility>

namespace warren::queue_group {

std::size_t Holdings::KeyHash::operator()(const Key& key) const noexcept {
  std::size_t hash = key.checkout.counter;
  for (const std::uint64_t part : {key.queue.value, key.message.entry.value})
    hash = hash * 0x9e3779b97f4a7c15u + part;
  return hash ^ std::size_t{key.message.slot.value} << 32;
}

std::vector<Holdings::Key> Holdings::sorted_keys() const {
  std::vector<Key> keys;
  keys.reserve(held_.size());
  held_.for_each([&](const Key& key, const Holding&) { keys.push_back(key); });
  std::ranges::sort(keys, {}, [](const Key& key) { return std::pair(key.queue, key.held()); });
  return keys;
}

void Holdings::add(QueueId queue, const queue::Held& held, std::uint64_t channel,
                   ConsumerNumber consumer) {
  const Key key{held.checkout, queue, held.message};
  const Holding holding{channel, consumer, held.checkout};
  if (!held_.insert(key, holding)) *held_.find(key) = holding;
}

std::optional<queue::Held> Holdings::take(QueueId queue, const queue::Held& held) {
  if (held.checkout == CheckoutId()) return held;  // an operator removes it: see queue::Settle
  const Key key{held.checkout, queue, held.message};
  const Holding* holding = held_.find(key);
  if (holding == nullptr) return std::nullopt;
  const queue::Held now{held.message, holding->now};
  held_.erase(key);
  return now;
}

std::map<QueueId, std::vector<queue::Held>> Holdings::of_channel(std::uint64_t channel) const {
  std::map<QueueId, std::vector<queue::Held>> found;
  held_.for_each([&](const Key& key, const Holding& holding) {
    if (holding.channel == channel) found[key.queue].push_back(key.held());
  });
  for (auto& [queue, held] : found)
    std::sort(held.begin(), held.end());
  return found;
}

std::vector<Holdings::Claimed> Holdings::claimed() const {
  std::map<std::pair<QueueId, ConsumerNumber>, std::vector<queue::Held>> lists;
  for (const Key& key : sorted_keys()) {
    const Holding& holding = *held_.find(key);
    lists[{key.queue, holding.consumer}].push_back({key.message, holding.now});
  }
  std::vector<Claimed> claims;
  for (auto& [key, held] : lists)
    claims.push_back({key.first, key.second, std::move(held)});
  return claims;
}

void Holdings::renew(std::span<const queue::ClaimReply::Renewed> renewed) {
  if (renewed.empty()) return;
  std::map<queue::Held, CheckoutId> now;
  for (const auto& r : renewed)
    now[{r.message, r.before}] = r.now;
  for (const Key& key : sorted_keys()) {
    Holding& holding = *held_.find(key);
    if (auto at = now.find({key.message, holding.now}); at != now.end()) holding.now = at->second;
  }
}

std::vector<Holdings::Refused> Holdings::refuse(const std::vector<queue::Held>& refused) {
  if (refused.empty()) return {};
  std::set<queue::Held> gone(refused.begin(), refused.end());
  std::map<std::pair<std::uint64_t, QueueId>, std::vector<queue::Held>> told;
  for (const Key& key : sorted_keys()) {
    const Holding& holding = *held_.find(key);
    if (!gone.contains({key.message, holding.now})) continue;
    told[{holding.channel, key.queue}].push_back(key.held());
    held_.erase(key);
  }
  std::vector<Refused> result;
  for (auto& [key, held] : told)
    result.push_back({key.first, key.second, std::move(held)});
  return result;
}

}  // namespace warren::queue_group
