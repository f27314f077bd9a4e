#include "storage/linked_blobs/direct_reader.h"

#include <algorithm>
#include <cstddef>
#include <memory>

#include "storage/wal_format.h"

namespace warren::storage {

namespace {

bool read_through(const IoMemory& memory, const rocksdb::FSRandomAccessFile& file,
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
  for (Buffer& buffer : buffers_) {
    const std::unique_lock lock(buffer.mutex, std::try_to_lock);
    if (!lock) continue;
    rocksdb::FileOptions options;
    options.use_direct_reads = true;
    std::unique_ptr<rocksdb::FSRandomAccessFile> file;
    if (!disk_.NewRandomAccessFile(path, options, &file, nullptr).ok()) return false;
    if (buffer.memory.size() == 0) buffer.memory = IoMemory(IoMemory::huge_page_bytes);
    return read_through(buffer.memory, *file, offset, out);
  }
  return false;
}

}  // namespace warren::storage
