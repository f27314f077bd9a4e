#include "storage/disk/io_memory.h"

#include <sys/mman.h>

#include <string>

#include "storage/check.h"

namespace warren::storage {

IoMemory::IoMemory(std::size_t bytes) : size_(bytes) {
  const bool is_huge = bytes >= huge_page_bytes;
  std::size_t space = is_huge ? bytes + huge_page_bytes : bytes;
  void* start = ::mmap(nullptr, space, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
  STORAGE_CHECK(start != MAP_FAILED,
                "out of memory for a disk buffer of " + std::to_string(bytes) + " bytes");
  mapping_ = {start, Unmap{space}};
  data_ = static_cast<char*>(is_huge ? std::align(huge_page_bytes, bytes, start, space) : start);
  // If the kernel refuses, ordinary pages are used.
  if (is_huge) ::madvise(data_, bytes, MADV_HUGEPAGE);
}

void IoMemory::Unmap::operator()(void* mapping) const {
  ::munmap(mapping, bytes);
}

}  // namespace warren::storage
