#include "broker/service/publish/retry_token.h"

#include <algorithm>
#include <array>
#include <bit>
#include <utility>

#include "broker/amqp_codec/wire.h"

namespace warren::service {

namespace {

void sort_keys(std::vector<QueueKey>& keys) {
  std::ranges::sort(keys);
  keys.erase(std::unique(keys.begin(), keys.end()), keys.end());
}

}  // namespace

std::optional<RetryToken> RetryToken::decode(std::string_view bytes) {
  RetryToken token;
  if (bytes.empty()) return token;
  amqp::WireReader reader(bytes);
  const std::size_t refusing = reader.u32(), keys = bytes.size() / sizeof(QueueKey);
  if (bytes.size() % sizeof(QueueKey) != sizeof(std::uint32_t) || refusing == 0 || refusing > keys)
    return std::nullopt;
  for (std::size_t index = 0; index < keys; ++index)
    (index < refusing ? token.refused : token.accepted).push_back(reader.u64());
  token.sort();
  return token;
}

std::string RetryToken::encode() const {
  if (accepted.empty() || refused.empty()) return {};
  std::string bytes(sizeof(std::uint32_t) + (refused.size() + accepted.size()) * sizeof(QueueKey),
                    '\0');
  amqp::store_big_endian<4>(bytes.data(), refused.size());
  char* next = bytes.data() + sizeof(std::uint32_t);
  for (const std::vector<QueueKey>* keys : {&refused, &accepted})
    for (const QueueKey key : *keys)
      amqp::store_big_endian<8>(std::exchange(next, next + sizeof(key)), key);
  return bytes;
}

void RetryToken::add(const Target& target, std::uint64_t refusers, const KeyOfQueue& key_of) {
  for (const QueueId queue : target.queues)
    ((refusers & queue::refusal_bit(queue)) != 0 ? refused : accepted).push_back(key_of(queue));
}

void RetryToken::sort() {
  sort_keys(refused);
  sort_keys(accepted);
}

void RetryToken::narrow(Destinations& to, const KeyOfQueue& key_of) const {
  if (accepted.empty()) return;
  std::size_t reached = 0;
  for (const Target& target : to.groups)
    for (const QueueId queue : target.queues)
      reached += std::ranges::binary_search(refused, key_of(queue)) ? 1 : 0;
  const auto is_excluded = [&, reaches_all = reached >= refused.size()](QueueId queue) {
    const QueueKey key = key_of(queue);
    if (std::ranges::binary_search(refused, key)) return false;
    return reaches_all || std::ranges::binary_search(accepted, key);
  };
  for (Target& target : to.groups)
    target.queues.erase(std::remove_if(target.queues.begin(), target.queues.end(), is_excluded),
                        target.queues.end());
  const auto is_empty = [](const Target& target) { return target.queues.empty(); };
  to.groups.erase(std::remove_if(to.groups.begin(), to.groups.end(), is_empty), to.groups.end());
  to.replies.clear();
}

bool has_distinct_refusal_bits(const Destinations& to) {
  return std::ranges::all_of(to.groups, [](const Target& target) {
    std::uint64_t bits = 0;
    for (const QueueId queue : target.queues)
      bits |= queue::refusal_bit(queue);
    return std::cmp_equal(std::popcount(bits), target.queues.size());
  });
}

void split_by_refusal_bit(Destinations& to) {
  for (const Target& whole : std::exchange(to.groups, {})) {
    const std::size_t first = to.groups.size();
    std::array<std::uint32_t, 64> uses{};  // of each bit
    for (const QueueId queue : whole.queues) {
      const std::uint32_t number = uses.at(std::countr_zero(queue::refusal_bit(queue)))++;
      if (first + number == to.groups.size()) to.groups.push_back({whole.group, {}, number});
      to.groups[first + number].queues.push_back(queue);
    }
  }
}

}  // namespace warren::service
