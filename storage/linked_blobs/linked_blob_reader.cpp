#include "storage/linked_blobs/linked_blob_reader.h"

#include <algorithm>
#include <array>
#include <chrono>
#include <utility>

#include "storage/wal_format.h"

namespace warren::storage {

using rocksdb::FSRandomAccessFile;
using rocksdb::IOStatus;

namespace {

// A search loads one section of the table, with the further extents that a value may span.
constexpr std::uint64_t section_extents = 32, following_extents = 4;

IOStatus read_exactly(const FSRandomAccessFile& file, const std::string& path, std::uint64_t offset,
                      std::span<char> out) {
  rocksdb::Slice read;
  if (IOStatus status = file.Read(offset, out.size(), {}, &read, out.data(), nullptr); !status.ok())
    return status;
  return read.size() == out.size() ? IOStatus::OK()
                                   : IOStatus::Corruption(path, "the file is truncated");
}

}  // namespace

IoResult<std::optional<BlobTrailer>> read_trailer(rocksdb::FileSystem& disk,
                                                  const std::string& path) {
  std::array<char, BlobTrailer::encoded_bytes> bytes{};
  std::uint64_t size = 0;
  IOStatus status = disk.GetFileSize(path, {}, &size, nullptr);
  if (status.ok() && size < bytes.size()) return std::nullopt;
  std::unique_ptr<FSRandomAccessFile> file;
  if (status.ok()) status = disk.NewRandomAccessFile(path, {}, &file, nullptr);
  if (status.ok()) status = read_exactly(*file, path, size - bytes.size(), bytes);
  if (!status.ok()) return std::unexpected(status);
  return decode_trailer({bytes.data(), bytes.size()}, size);
}

LinkedBlobReader::LinkedBlobReader(rocksdb::FileSystem& disk, DirectReader& direct,
                                   std::string path, std::unique_ptr<FSRandomAccessFile> file,
                                   const BlobTrailer& trailer)
    : disk_(disk),
      direct_(direct),
      path_(std::move(path)),
      file_(std::move(file)),
      trailer_(trailer),
      section_starts_((trailer.extents + section_extents - 1) / section_extents) {}

IOStatus LinkedBlobReader::Read(std::uint64_t offset, std::size_t bytes, const rocksdb::IOOptions&,
                                rocksdb::Slice* result, char* scratch,
                                rocksdb::IODebugContext*) const {
  *result = {};
  if (offset >= trailer_.size) return IOStatus::OK();
  const std::span<char> out(scratch, std::min(bytes, trailer_.size - offset));
  Window window;
  const auto first = find_extent(window, offset);
  if (!first) return first.error();
  std::size_t done = 0;
  for (std::uint64_t number = *first; done < out.size(); ++number) {
    const auto read = read_part(window, number, out.subspan(done), offset + done);
    if (!read) return read.error();
    done += *read;
  }
  *result = {scratch, done};
  return IOStatus::OK();
}

IoResult<BlobExtent> LinkedBlobReader::read_extent(Window& window, std::uint64_t number,
                                                   std::uint64_t count) const {
  constexpr std::size_t size = BlobExtent::encoded_bytes;
  if (number >= trailer_.extents) return BlobExtent{trailer_.size, 0, 0};
  if (number < window.first || number - window.first >= window.bytes.size() / size) {
    std::string bytes(std::min(count, trailer_.extents - number) * size, '\0');
    const IOStatus status =
        read_exactly(*file_, path_, trailer_.table_offset + number * size, bytes);
    if (!status.ok()) return std::unexpected(status);
    window = {number, std::move(bytes)};
  }
  return decode_extent(std::string_view(window.bytes).substr((number - window.first) * size, size));
}

IoResult<std::uint64_t> LinkedBlobReader::find_section(std::uint64_t offset) const {
  Window window;
  std::uint64_t low = 0, high = section_starts_.size();
  while (high - low > 1) {
    const std::uint64_t middle = low + (high - low) / 2;
    if (section_starts_[middle] == 0) {
      const auto extent = read_extent(window, middle * section_extents, 1);
      if (!extent) return std::unexpected(extent.error());
      section_starts_[middle] = extent->start;
    }
    (section_starts_[middle] <= offset ? low : high) = middle;
  }
  return low;
}

IoResult<std::uint64_t> LinkedBlobReader::find_extent(Window& window, std::uint64_t offset) const {
  const auto section = find_section(offset);
  if (!section) return std::unexpected(section.error());
  std::uint64_t low = *section * section_extents;
  std::uint64_t high = std::min(low + section_extents, trailer_.extents);
  if (const auto first = read_extent(window, low, section_extents + following_extents); !first)
    return std::unexpected(first.error());
  while (high - low > 1) {
    const std::uint64_t middle = low + (high - low) / 2;
    const auto extent = read_extent(window, middle, 1);
    if (!extent) return std::unexpected(extent.error());
    (extent->start <= offset ? low : high) = middle;
  }
  return low;
}

IoResult<std::size_t> LinkedBlobReader::read_part(Window& window, std::uint64_t number,
                                                  std::span<char> out, std::uint64_t offset) const {
  const auto extent = read_extent(window, number, following_extents);
  const auto next = read_extent(window, number + 1, following_extents);
  if (!extent || !next) return std::unexpected(extent ? next.error() : extent.error());
  if (offset < extent->start || offset >= next->start || extent->link > max_blob_links)
    return std::unexpected(IOStatus::Corruption(path_, "the table of extents is damaged"));
  out = out.first(std::min(out.size(), next->start - offset));
  const std::uint64_t skipped = offset - extent->start;
  const IOStatus status = extent->link == 0
                              ? read_exactly(*file_, path_, extent->offset + skipped, out)
                              : read_link(extent->link, out, wal::advance(extent->offset, skipped));
  if (!status.ok()) return std::unexpected(status);
  return out.size();
}

IOStatus LinkedBlobReader::read_link(std::uint8_t link, std::span<char> out,
                                     std::uint64_t offset) const {
  const std::string path = link_path(path_, link);
  const FileRange value{offset, wal::end_of(offset, out.size())};
  ReadHistory& history = histories_[link - 1];
  if (history.should_read_directly(value, std::chrono::steady_clock::now()) &&
      direct_.try_read(path, offset, out))
    return IOStatus::OK();
  std::unique_ptr<FSRandomAccessFile> file;
  IOStatus status = disk_.NewRandomAccessFile(path, {}, &file, nullptr);
  // This makes one request to the disk instead of one for each block, and keeps the kernel from
  // reading ahead into other streams' entries. The reads below report any error.
  if (const FileRange range = history.range_to_prefetch(value); status.ok() && range.size() > 0)
    file->Prefetch(range.begin, range.size(), {}, nullptr).PermitUncheckedError();
  while (status.ok() && !out.empty()) {
    const std::size_t bytes = std::min(out.size(), wal::left_in_block(offset));
    status = read_exactly(*file, path, offset, out.first(bytes));
    offset = wal::advance(offset, bytes);
    out = out.subspan(bytes);
  }
  return status;
}

}  // namespace warren::storage
