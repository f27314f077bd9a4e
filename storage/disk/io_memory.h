// IoMemory: page-aligned memory for direct I/O. From 2 MiB on it asks for huge pages, which the
// kernel pins and passes to the disk in one piece. It bypasses the allocator, which would reuse
// such pages for small objects and could then not return them. One thread at a time.
#pragma once

#include <cstddef>
#include <memory>

namespace warren::storage {

class IoMemory {
 public:
  static constexpr std::size_t page_bytes = 4096, huge_page_bytes = 2u << 20;

  IoMemory() = default;
  explicit IoMemory(std::size_t bytes);

  char* data() const { return data_; }
  std::size_t size() const { return size_; }

 private:
  struct Unmap {
    std::size_t bytes;
    void operator()(void* mapping) const;
  };

  std::unique_ptr<void, Unmap> mapping_;
  char* data_ = nullptr;
  std::size_t size_ = 0;
};

}  // namespace warren::storage
