#include "storage/disk/write_buffer.h"

#include <algorithm>
#include <bit>
#include <cstring>
#include <utility>

namespace warren::storage {

namespace {

// The capacity to keep between writes: more than one commit of the usual size.
constexpr std::size_t max_idle_buffer_bytes = 8u << 20;
// A write of this size gets a huge page.
constexpr std::size_t large_write_bytes = 256u << 10;

}  // namespace

void WriteBuffer::append(const char* bytes, std::size_t count) {
  const std::size_t end = written_ + size_ + count;
  const std::size_t needed =
      std::max(end, end < large_write_bytes ? page_bytes : IoMemory::huge_page_bytes);
  if (needed > memory_.size()) reallocate(std::bit_ceil(needed));
  std::copy_n(bytes, count, memory_.data() + written_ + size_);
  size_ += count;
}

void WriteBuffer::clear() {
  const std::size_t end = written_ + size_;
  total_written_ += std::exchange(size_, 0);
  written_ = end % page_bytes;
  if (end > written_) std::memcpy(memory_.data(), memory_.data() + end - written_, written_);
  if (memory_.size() > max_idle_buffer_bytes) reallocate(page_bytes);
}

std::string_view WriteBuffer::whole_pages(std::uint64_t offset) const {
  if (offset != total_written_) return {};
  return {memory_.data(), (written_ + size_) / page_bytes * page_bytes};
}

std::string_view WriteBuffer::padded_pages(std::uint64_t offset, std::uint64_t end, char padding) {
  if (offset != total_written_) return {};
  const std::size_t bytes = written_ + (end - offset);
  if (bytes > memory_.size()) reallocate(std::bit_ceil(bytes));
  std::fill(memory_.data() + written_ + size_, memory_.data() + bytes, padding);
  return {memory_.data(), bytes};
}

void WriteBuffer::reallocate(std::size_t capacity) {
  IoMemory memory(capacity);
  std::copy_n(memory_.data(), written_ + size_, memory.data());
  memory_ = std::move(memory);
}

}  // namespace warren::storage
