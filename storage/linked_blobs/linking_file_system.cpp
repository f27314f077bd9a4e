#include "storage/linked_blobs/linking_file_system.h"

#include <atomic>
#include <optional>
#include <string_view>
#include <utility>

#include "storage/linked_blobs/blob_links.h"
#include "storage/linked_blobs/linked_blob_reader.h"
#include "storage/linked_blobs/linked_blob_writer.h"
#include "storage/wal_format.h"

namespace warren::storage {

using rocksdb::FileOptions;
using rocksdb::IODebugContext;
using rocksdb::IOOptions;
using rocksdb::IOStatus;

namespace {

bool is_blob(std::string_view path) {
  return path.ends_with(".blob");
}

std::optional<WalNumber> wal_number(std::string_view path) {
  const auto number = wal::file_number(path.substr(path.rfind('/') + 1));
  return number ? std::optional(WalNumber{*number}) : std::nullopt;
}

// A write-ahead log that tells the index what is appended and synced.
class IndexedWal final : public rocksdb::FSWritableFileOwnerWrapper {
 public:
  IndexedWal(WalIndex& index, WalNumber number, std::unique_ptr<rocksdb::FSWritableFile> file)
      : FSWritableFileOwnerWrapper(std::move(file)), index_(index), number_(number) {}

  IOStatus Append(const rocksdb::Slice& data, const IOOptions& options,
                  IODebugContext* debug) override {
    // After a failed append, the log never counts as synced again.
    index_.on_appended(number_, data.ToStringView());
    IOStatus status = target()->Append(data, options, debug);
    if (status.ok()) size_ += data.size();
    return status;
  }
  IOStatus Append(const rocksdb::Slice& data, const IOOptions& options,
                  const rocksdb::DataVerificationInfo&, IODebugContext* debug) override {
    return Append(data, options, debug);
  }
  IOStatus Sync(const IOOptions& options, IODebugContext* debug) override {
    const std::uint64_t size = size_;
    IOStatus status = target()->Sync(options, debug);
    if (status.ok()) index_.on_synced(number_, size);
    return status;
  }

 private:
  WalIndex& index_;
  const WalNumber number_;
  std::atomic<std::uint64_t> size_ = 0;  // one thread may sync while another appends
};

}  // namespace

IOStatus LinkingFileSystem::NewWritableFile(const std::string& name, const FileOptions& options,
                                            std::unique_ptr<rocksdb::FSWritableFile>* result,
                                            IODebugContext* debug) {
  IOStatus status = target()->NewWritableFile(name, options, result, debug);
  if (!status.ok() || writes_ == Writes::unchanged) return status;
  if (is_blob(name)) {
    *result = std::make_unique<LinkedBlobWriter>(*target(), index_, name, std::move(*result));
  } else if (const auto number = wal_number(name)) {
    index_.on_created(*number, name);
    *result = std::make_unique<IndexedWal>(index_, *number, std::move(*result));
  }
  return status;
}

IOStatus LinkingFileSystem::NewRandomAccessFile(
    const std::string& name, const FileOptions& options,
    std::unique_ptr<rocksdb::FSRandomAccessFile>* result, IODebugContext* debug) {
  if (!is_blob(name)) return target()->NewRandomAccessFile(name, options, result, debug);
  const auto found = read_trailer(*target(), name);
  if (!found) return found.error();
  const std::optional<BlobTrailer>& trailer = *found;
  IOStatus status = target()->NewRandomAccessFile(name, options, result, debug);
  if (status.ok() && trailer)
    *result =
        std::make_unique<LinkedBlobReader>(*target(), direct_, name, std::move(*result), *trailer);
  return status;
}

IOStatus LinkingFileSystem::GetFileSize(const std::string& name, const IOOptions& options,
                                        std::uint64_t* size, IODebugContext* debug) {
  if (!is_blob(name)) return target()->GetFileSize(name, options, size, debug);
  const auto found = read_trailer(*target(), name);
  if (!found) return found.error();
  const std::optional<BlobTrailer>& trailer = *found;
  if (!trailer) return target()->GetFileSize(name, options, size, debug);
  *size = trailer->size;
  return IOStatus::OK();
}

IOStatus LinkingFileSystem::DeleteFile(const std::string& name, const IOOptions& options,
                                       IODebugContext* debug) {
  if (const auto number = wal_number(name)) index_.on_deleted(*number);
  if (is_blob(name))
    if (IOStatus status = delete_links(*target(), name); !status.ok()) return status;
  return target()->DeleteFile(name, options, debug);
}

}  // namespace warren::storage
