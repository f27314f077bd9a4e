#include "broker/queue_group/session/holdings.h"

#include <algorithm>
#include <set>
#include <tuple>
#include <utility>

namespace warren::queue_group {

std::size_t Holdings::KeyHash::operator()(const Key& key) const noexcept {
  std::size_t hash = key.held.checkout.counter;
  for (const std::uint64_t part : {key.queue.value, key.held.message.entry.value})
    hash = hash * 0x9e3779b97f4a7c15u + part;
  return hash ^ std::size_t{key.held.message.slot.value} << 32;
}

std::vector<Holdings::Key> Holdings::sorted_keys() const {
  std::vector<Key> keys;
  keys.reserve(held_.size());
  for (const auto& [key, holding] : held_)
    keys.push_back(key);
  std::sort(keys.begin(), keys.end());
  return keys;
}

void Holdings::add(QueueId queue, const queue::Held& held, std::uint64_t channel,
                   ConsumerNumber consumer) {
  held_.insert_or_assign(Key{queue, held}, Holding{channel, consumer, held.checkout});
}

std::optional<queue::Held> Holdings::take(QueueId queue, const queue::Held& held) {
  if (held.checkout == CheckoutId()) return held;  // an operator removes it: see queue::Settle
  auto at = held_.find(Key{queue, held});
  if (at == held_.end()) return std::nullopt;
  queue::Held now{held.message, at->second.now};
  held_.erase(at);
  // Returns the memory of a burst, but keeps what the usual prefetch counts need.
  if (held_.bucket_count() > 8192 && held_.size() < held_.bucket_count() / 16) held_.rehash(4096);
  return now;
}

std::map<QueueId, std::vector<queue::Held>> Holdings::of_channel(std::uint64_t channel) const {
  std::map<QueueId, std::vector<queue::Held>> found;
  for (const auto& [key, holding] : held_)
    if (holding.channel == channel) found[key.queue].push_back(key.held);
  for (auto& [queue, held] : found)
    std::sort(held.begin(), held.end());
  return found;
}

std::vector<Holdings::Claimed> Holdings::claimed() const {
  std::map<std::pair<QueueId, ConsumerNumber>, std::vector<queue::Held>> lists;
  for (const Key& key : sorted_keys()) {
    const Holding& holding = held_.at(key);
    lists[{key.queue, holding.consumer}].push_back({key.held.message, holding.now});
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
  for (auto& [key, holding] : held_)
    if (auto at = now.find({key.held.message, holding.now}); at != now.end())
      holding.now = at->second;
}

std::vector<Holdings::Refused> Holdings::refuse(const std::vector<queue::Held>& refused) {
  if (refused.empty()) return {};
  std::set<queue::Held> gone(refused.begin(), refused.end());
  std::map<std::pair<std::uint64_t, QueueId>, std::vector<queue::Held>> told;
  for (const Key& key : sorted_keys()) {
    const Holding& holding = held_.at(key);
    if (!gone.contains({key.held.message, holding.now})) continue;
    told[{holding.channel, key.queue}].push_back(key.held);
    held_.erase(key);
  }
  std::vector<Refused> result;
  for (auto& [key, held] : told)
    result.push_back({key.first, key.second, std::move(held)});
  return result;
}

}  // namespace warren::queue_group
