// WriteBuffer: the bytes that wait to be appended to a file, laid out for direct I/O. Its memory is
// aligned, and starts with what was already written to the file's last page. Owned by the open
// file; pure. Decision 0023.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>

#include "storage/disk/io_memory.h"

namespace warren::storage {

class WriteBuffer {
 public:
  static constexpr std::size_t page_bytes = IoMemory::page_bytes;

  const char* data() const { return memory_.data() + written_; }
  std::size_t size() const { return size_; }
  void append(const char* bytes, std::size_t count);
  void clear();  // call when the bytes have been written

  // The whole pages of a write at `offset`, from the start of the page that contains `offset`.
  // Empty unless the file consists of exactly the bytes that have passed through this buffer.
  std::string_view whole_pages(std::uint64_t offset) const;
  // The same with all bytes, followed by `padding` up to `end`, which is at the end of a page.
  std::string_view padded_pages(std::uint64_t offset, std::uint64_t end, char padding);

 private:
  void reallocate(std::size_t capacity);

  IoMemory memory_;
  std::size_t written_ = 0;  // bytes before data()
  std::size_t size_ = 0;
  std::uint64_t total_written_ = 0;
};

}  // namespace warren::storage
