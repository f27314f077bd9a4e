#include "broker/queue/index/key_column.h"

#include <bit>
#include <utility>

namespace warren::queue {

namespace {

constexpr std::uint64_t keys_per_block = std::uint64_t{1} << KeyColumn::block_bits;

std::uint64_t key_bit(Ordinal ordinal) {
  return std::uint64_t{1} << (ordinal.value % keys_per_block);
}

std::size_t keys_before(std::uint64_t present, std::uint64_t bit) {
  return static_cast<std::size_t>(std::popcount(present & (bit - 1)));
}

}  // namespace

void KeyColumn::append(Ordinal ordinal, OrderKey key) {
  Block& block = blocks_.try_emplace(blocks_.end(), ordinal.value >> block_bits)->second;
  capacity_ -= block.keys.capacity();
  block.keys.reserve(block.keys.size() + keys_per_block - ordinal.value % keys_per_block);
  capacity_ += block.keys.capacity();
  block.present |= key_bit(ordinal);
  block.keys.push_back(key);
}

OrderKey KeyColumn::find(Ordinal ordinal) const {
  const auto found = blocks_.find(ordinal.value >> block_bits);
  if (found == blocks_.end() || (found->second.present & key_bit(ordinal)) == 0) return {};
  return found->second.keys[keys_before(found->second.present, key_bit(ordinal))];
}

void KeyColumn::retain(std::uint64_t number, std::uint64_t live) {
  const auto found = blocks_.find(number);
  if (found == blocks_.end()) return;
  Block& block = found->second;
  Block kept{.present = block.present & live};
  const auto count = static_cast<std::size_t>(std::popcount(kept.present));
  if (count == block.keys.capacity()) return;
  kept.keys.reserve(count);
  for (std::uint64_t left = kept.present; left != 0; left &= left - 1)
    kept.keys.push_back(block.keys[keys_before(block.present, left & -left)]);
  capacity_ = capacity_ - block.keys.capacity() + kept.keys.capacity();
  if (count == 0)
    blocks_.erase(found);
  else
    block = std::move(kept);
}

std::size_t KeyColumn::memory_bytes() const {
  constexpr std::size_t bytes_per_block = 64;
  return blocks_.size() * bytes_per_block + capacity_ * sizeof(OrderKey);
}

}  // namespace warren::queue
