// A message sets three bits of one word, which the low bits of its hash select. The upper half of
// the words can therefore be folded onto the lower one.
#include "broker/queue_group/cleaner/slot_filter.h"

#include <cstddef>

#include "broker/routing/hash.h"

namespace warren::queue_group {

namespace {

constexpr std::size_t max_slot_filter_words = 1u << 20;
constexpr std::uint64_t slots_per_filter_word = 4;  // under 1 % false positives

std::uint64_t hash_of_slot(QueueId stream, MessageId id) {
  return routing::hash_mix(routing::hash_mix(id.entry.value, stream.value), id.slot.value);
}

std::uint64_t filter_bits_of(std::uint64_t hash) {
  const auto bit = [hash](unsigned shift) { return std::uint64_t{1} << (hash >> shift & 63); };
  return bit(46) | bit(52) | bit(58);
}

}  // namespace

void SlotFilter::add(QueueId stream, MessageId id) {
  if (words_.empty()) words_.resize(max_slot_filter_words);
  const std::uint64_t hash = hash_of_slot(stream, id);
  words_[hash & (words_.size() - 1)] |= filter_bits_of(hash);
  ++count_;
}

void SlotFilter::shrink() {
  for (std::size_t half = words_.size() / 2; half > 0 && count_ <= half * slots_per_filter_word;
       half /= 2) {
    for (std::size_t at = 0; at < half; ++at)
      words_[at] |= words_[half + at];
    words_.resize(half);
  }
  words_.shrink_to_fit();
}

bool SlotFilter::may_contain(QueueId stream, MessageId id) const {
  if (words_.empty()) return false;
  const std::uint64_t hash = hash_of_slot(stream, id);
  const std::uint64_t bits = filter_bits_of(hash);
  return (words_[hash & (words_.size() - 1)] & bits) == bits;
}

}  // namespace warren::queue_group
