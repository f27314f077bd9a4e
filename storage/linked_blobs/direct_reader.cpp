#include "storage/linked_blobs/direct_reader.h"

#include <algorithm>
#include <cstddef>
#include <cstdlib>
#include <memory>

#include "storage/wal_format.h"

namespace warren::storage {

namespace {

// The limit for the temporary buffer of each further thread.
constexpr std::size_t max_spare_buffer_bytes = 512u << 10;

bool read_through(std::span<char> memory, const rocksdb::FSRandomAccessFile& file,
                  std::uint64_t offset, std::span<char> out) {
  constexpr std::uint64_t page = IoMemory::page_bytes;
  while (!out.empty()) {
    const std::uint64_t start = offset - offset % page;
    const std::uint64_t end = std::min(wal::end_of(offset, out.size()), start + memory.size());
    const std::size_t pages = (end - start + page - 1) / page;
    rocksdb::Slice read;
    if (!file.Read(start, pages * page, {}, &read, memory.data(), nullptr).ok() ||
        read.size() < end - start)
      return false;
    while (offset < end) {
      const std::size_t bytes = std::min(end - offset, wal::left_in_block(offset));
      std::copy_n(read.data() + (offset - start), bytes, out.data());
      offset = wal::advance(offset, bytes);
      out = out.subspan(bytes);
    }
  }
  return true;
}

}  // namespace

bool DirectReader::try_read(const std::string& path, std::uint64_t offset, std::span<char> out) {
  rocksdb::FileOptions options;
  options.use_direct_reads = true;
  std::unique_ptr<rocksdb::FSRandomAccessFile> file;
  if (!disk_.NewRandomAccessFile(path, options, &file, nullptr).ok()) return false;
  for (Buffer& buffer : buffers_) {
    const std::unique_lock lock(buffer.mutex, std::try_to_lock);
    if (!lock) continue;
    if (buffer.memory.size() == 0) buffer.memory = IoMemory(IoMemory::huge_page_bytes);
    return read_through({buffer.memory.data(), buffer.memory.size()}, *file, offset, out);
  }
  // The value may begin and end within a page, and the log's headers lie within it.
  constexpr std::size_t page = IoMemory::page_bytes;
  const std::size_t bytes = std::min((out.size() / page + 3) * page, max_spare_buffer_bytes);
  const std::unique_ptr<char, decltype(&std::free)> spare(
      static_cast<char*>(std::aligned_alloc(page, bytes)), &std::free);
  return spare && read_through({spare.get(), bytes}, *file, offset, out);
}

}  // namespace warren::storage
