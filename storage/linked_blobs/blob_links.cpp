#include "storage/linked_blobs/blob_links.h"

#include <algorithm>
#include <filesystem>
#include <memory>
#include <utility>

#include "storage/linked_blobs/blob_layout.h"

namespace warren::storage {

using rocksdb::IOStatus;

namespace {

IOStatus sync_directory_of(rocksdb::FileSystem& disk, const std::filesystem::path& path) {
  std::unique_ptr<rocksdb::FSDirectory> directory;
  const IOStatus status = disk.NewDirectory(path.parent_path(), {}, &directory, nullptr);
  return status.ok() ? directory->Fsync({}, nullptr) : status;
}

// A sync of the directory need not store a file's new count of links.
IOStatus sync_inode(rocksdb::FileSystem& disk, const std::string& path) {
  std::unique_ptr<rocksdb::FSRandomRWFile> file;
  const IOStatus status = disk.NewRandomRWFile(path, {}, &file, nullptr);
  return status.ok() ? file->Fsync({}, nullptr) : status;
}

}  // namespace

IOStatus delete_links(rocksdb::FileSystem& disk, const std::string& blob_path) {
  bool deleted = false;
  for (std::uint8_t link = 1; link <= max_blob_links; ++link) {
    IOStatus status = disk.DeleteFile(link_path(blob_path, link), {}, nullptr);
    if (!status.ok() && !status.IsPathNotFound()) return status;
    deleted = deleted || status.ok();
  }
  return deleted ? sync_directory_of(disk, blob_path) : IOStatus::OK();
}

BlobLinks::BlobLinks(rocksdb::FileSystem& disk, WalIndex& index, std::string blob_path)
    : disk_(disk), index_(index), blob_path_(std::move(blob_path)) {}

std::optional<std::uint8_t> BlobLinks::link_to(WalNumber log) {
  const auto position = std::ranges::find(logs_, log) - logs_.begin();
  if (position == std::ssize(logs_) && !add(log)) return std::nullopt;
  return static_cast<std::uint8_t>(position + 1);
}

// If the file system refuses the link, the log stays claimed, so that it is not tried again.
bool BlobLinks::add(WalNumber log) {
  if (logs_.size() == max_blob_links) return false;
  const auto log_path = index_.claim(log);
  if (!log_path) return false;
  // After a power cut, a link without its blob file would never be deleted.
  if (logs_.empty() && !sync_directory_of(disk_, blob_path_).ok()) return false;
  const std::string path = link_path(blob_path_, static_cast<std::uint8_t>(logs_.size() + 1));
  if (!disk_.LinkFile(*log_path, path, {}, nullptr).ok()) return false;
  logs_.push_back(log);
  return true;
}

IOStatus BlobLinks::sync() {
  for (std::size_t link = 1; link <= logs_.size(); ++link) {
    IOStatus status = sync_inode(disk_, link_path(blob_path_, static_cast<std::uint8_t>(link)));
    if (!status.ok()) return status;
  }
  return sync_directory_of(disk_, blob_path_);
}

}  // namespace warren::storage
