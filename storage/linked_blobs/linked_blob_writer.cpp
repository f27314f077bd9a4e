#include "storage/linked_blobs/linked_blob_writer.h"

#include <utility>

#include "storage/wal_format.h"

namespace warren::storage {

using rocksdb::IODebugContext;
using rocksdb::IOOptions;
using rocksdb::IOStatus;

namespace {

constexpr std::size_t file_header_bytes = 30;
constexpr std::size_t record_header_bytes = 32;

}  // namespace

LinkedBlobWriter::LinkedBlobWriter(rocksdb::FileSystem& disk, WalIndex& index,
                                   const std::string& path,
                                   std::unique_ptr<rocksdb::FSWritableFile> file)
    : FSWritableFileOwnerWrapper(std::move(file)),
      index_(index),
      links_(disk, index, path),
      part_left_(file_header_bytes) {}

// Bytes between omitted values are written together. The footer is parsed as the header of a
// record whose key never arrives.
IOStatus LinkedBlobWriter::Append(const rocksdb::Slice& data, const IOOptions&, IODebugContext*) {
  const std::string_view bytes = data.ToStringView();
  std::size_t unwritten = 0;
  for (std::size_t at = 0; at < bytes.size();) {
    while (part_left_ == 0)
      begin_next_part();
    const std::string_view piece = bytes.substr(at, part_left_);
    if (part_ == Part::omitted) {
      if (IOStatus status = write(bytes.substr(unwritten, at - unwritten)); !status.ok())
        return status;
      unwritten = at + piece.size();
    } else {
      stored_ += piece.size();
      if (part_ != Part::copied) record_ += piece;
    }
    at += piece.size();
    size_ += piece.size();
    part_left_ -= piece.size();
  }
  return write(bytes.substr(unwritten));
}

IOStatus LinkedBlobWriter::Append(const rocksdb::Slice& data, const IOOptions& options,
                                  const rocksdb::DataVerificationInfo&, IODebugContext* debug) {
  return Append(data, options, debug);
}

void LinkedBlobWriter::begin_next_part() {
  switch (part_) {
    case Part::omitted:
      extents_.push_back({size_, 0, stored_});
      [[fallthrough]];
    case Part::copied:
      record_.clear();
      part_ = Part::record_header;
      part_left_ = record_header_bytes;
      break;
    case Part::record_header:
      part_ = Part::key;
      part_left_ = wal::little_endian(record_.data(), 8);
      break;
    case Part::key:
      begin_value();
      break;
  }
}

void LinkedBlobWriter::begin_value() {
  WalValue value;
  value.size = wal::little_endian(record_.data() + 8, 8);
  value.crc = static_cast<std::uint32_t>(wal::little_endian(record_.data() + 28, 4));
  part_ = Part::copied;
  part_left_ = value.size;
  if (value.size < WalIndex::min_value_bytes) return;
  const auto found = index_.find(std::string_view(record_).substr(record_header_bytes), value);
  if (!found) return;
  const auto link = links_.link_to(found->log);
  if (!link) return;
  part_ = Part::omitted;
  extents_.push_back({size_, *link, found->offset});
}

IOStatus LinkedBlobWriter::write(std::string_view bytes) {
  return bytes.empty() ? IOStatus::OK() : target()->Append(rocksdb::Slice(bytes), {}, nullptr);
}

IOStatus LinkedBlobWriter::Close(const IOOptions& options, IODebugContext* debug) {
  const IOStatus finished = links_.empty() ? IOStatus::OK() : finish();
  const IOStatus closed = target()->Close(options, debug);
  return finished.ok() ? closed : finished;
}

IOStatus LinkedBlobWriter::finish() {
  std::string table;
  for (const BlobExtent& extent : extents_)
    table += encode(extent);
  table += encode(BlobTrailer{size_, stored_, extents_.size()});
  IOStatus status = write(table);
  if (status.ok()) status = target()->Sync({}, nullptr);
  return status.ok() ? links_.sync() : status;
}

}  // namespace warren::storage
