#include "broker/protocols/mqtt/subscriptions/waiting_requests.h"

#include <algorithm>
#include <string_view>
#include <unordered_set>
#include <utility>

#include "broker/protocols/mqtt/codec/topic.h"

namespace warren::mqtt {

namespace {

std::size_t bytes_of_request(const SubscriptionRequest& request) {
  constexpr std::size_t entry_overhead_bytes = 100;
  std::size_t bytes = 0;
  for (const SubscriptionRequest::Entry& entry : request.entries)
    bytes += entry_overhead_bytes + entry.filter.size();
  return bytes;
}

// Different filters with one binding key can name the same subscription, if that is not exact.
std::vector<std::string> binding_keys_of(const SubscriptionRequest& request, bool sparkplug) {
  std::vector<std::string> keys;
  for (const SubscriptionRequest::Entry& entry : request.entries)
    to_routing_key(entry.filter, sparkplug, keys.emplace_back());
  return keys;
}

}  // namespace

void WaitingRequests::add(const Subscribe& packet) {
  SubscriptionRequest request{true, packet.packet_id, packet.subscription_id, {}};
  for (const Subscribe::Entry& entry : packet.entries)
    request.entries.push_back({std::string(entry.filter), entry.options});
  push(std::move(request));
}

void WaitingRequests::add(const Unsubscribe& packet) {
  SubscriptionRequest request{false, packet.packet_id, 0, {}};
  for (const std::string_view filter : packet.filters)
    request.entries.push_back({std::string(filter), {}});
  push(std::move(request));
}

void WaitingRequests::push(SubscriptionRequest request) {
  bytes_ += bytes_of_request(request);
  requests_.push_back(std::move(request));
}

std::vector<SubscriptionRequest> WaitingRequests::take_batch(bool sparkplug) {
  std::vector<SubscriptionRequest> batch;
  std::unordered_set<std::string> named;
  std::size_t batch_bytes = 0;
  for (; !requests_.empty(); requests_.pop_front()) {
    SubscriptionRequest& next = requests_.front();
    const std::size_t bytes = bytes_of_request(next);
    if (!batch.empty() && batch_bytes + bytes > max_batch_bytes) break;
    const std::vector<std::string> keys = binding_keys_of(next, sparkplug);
    if (std::ranges::any_of(keys, [&](const std::string& key) { return named.contains(key); }))
      break;
    named.insert(keys.begin(), keys.end());
    batch_bytes += bytes;
    batch.push_back(std::move(next));
  }
  bytes_ -= batch_bytes;
  if (requests_.empty()) requests_.shrink_to_fit();
  return batch;
}

}  // namespace warren::mqtt
