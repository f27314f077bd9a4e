#include "storage/disk/write_buffer.h"

#include <algorithm>
#include <bit>
#include <cstring>
#include <utility>

namespace warren::storage {

namespace {

// The capacity to keep between writes: more than one commit of the usual size.
constexpr std::size_t max_idle_buffer_bytes = 8u << 20;

}  // namespace

void WriteBuffer::append(const char* bytes, std::size_t count) {
  const std::size_t needed = written_ + size_ + count;
  if (needed > capacity_) reallocate(std::bit_ceil(std::max(needed, page_bytes)));
  std::copy_n(bytes, count, start_ + written_ + size_);
  size_ += count;
}

void WriteBuffer::clear() {
  const std::size_t end = written_ + size_;
  total_written_ += std::exchange(size_, 0);
  written_ = end % page_bytes;
  if (end > written_) std::memcpy(start_, start_ + end - written_, written_);
  if (capacity_ > max_idle_buffer_bytes) reallocate(page_bytes);
}

std::string_view WriteBuffer::whole_pages(std::uint64_t offset) const {
  if (offset != total_written_) return {};
  return {start_, (written_ + size_) / page_bytes * page_bytes};
}

std::string_view WriteBuffer::padded_pages(std::uint64_t offset, std::uint64_t end, char padding) {
  if (offset != total_written_) return {};
  const std::size_t bytes = written_ + (end - offset);
  if (bytes > capacity_) reallocate(std::bit_ceil(bytes));
  std::fill(start_ + written_ + size_, start_ + bytes, padding);
  return {start_, bytes};
}

void WriteBuffer::reallocate(std::size_t capacity) {
  std::size_t space = capacity + page_bytes;
  auto memory = std::make_unique_for_overwrite<char[]>(space);
  void* unaligned = memory.get();
  auto* const start = static_cast<char*>(std::align(page_bytes, capacity, unaligned, space));
  std::copy_n(start_, written_ + size_, start);
  memory_ = std::move(memory);
  start_ = start;
  capacity_ = capacity;
}

}  // namespace warren::storage
