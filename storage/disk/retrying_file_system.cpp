#include "storage/disk/retrying_file_system.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <atomic>
#include <cerrno>
#include <cstring>
#include <mutex>
#include <string_view>
#include <utility>

#include "storage/disk/disk_room.h"
#include "storage/disk/gradual_delete.h"
#include "storage/disk/log_padding.h"
#include "storage/disk/write_buffer.h"

namespace warren::storage {

using rocksdb::FileOptions;
using rocksdb::IODebugContext;
using rocksdb::IOOptions;
using rocksdb::IOStatus;
using rocksdb::Slice;

namespace {

// Direct I/O saves a copy, but without padding the last partial page costs another request.
constexpr std::size_t min_direct_bytes = 256u << 10;
constexpr std::size_t max_direct_bytes = 1u << 20;  // per system call, which cannot be interrupted

enum class FileKind : std::uint8_t {
  log,       // write-ahead log and manifest: buffered until synced
  table,     // tables and blob files: a compaction may not use the last free space for them
  info_log,  // RocksDB's diagnostic log: dropped when the disk is full
  other,
};

FileKind kind_of(std::string_view path) {
  const std::string_view name = path.substr(path.rfind('/') + 1);
  if (name.ends_with(".log") || name.starts_with("MANIFEST-")) return FileKind::log;
  if (name.ends_with(".sst") || name.ends_with(".blob")) return FileKind::table;
  if (name == "LOG" || name.starts_with("LOG.old.")) return FileKind::info_log;
  return FileKind::other;
}

bool is_out_of_space(int error) {
  return error == ENOSPC || error == EDQUOT;
}

bool is_out_of_space(const IOStatus& status) {
  return status.IsNoSpace() ||
         (status.IsIOError() && status.ToString().ends_with(std::strerror(EDQUOT)));
}

IOStatus io_error(const char* what, const std::string& name, int error) {
  const std::string text = std::string(what) + ' ' + name;
  return is_out_of_space(error) ? IOStatus::NoSpace(text, std::strerror(error))
                                : IOStatus::IOError(text, std::strerror(error));
}

// RocksDB retries a compaction that fails with this status, with no other effect.
IOStatus no_room_to_compact(const std::string& name) {
  IOStatus status = IOStatus::IOError("not enough disk space for a compaction", name);
  status.SetRetryable(true);
  return status;
}

template <typename Operation>
IOStatus retry_on_full_disk(DiskRoom& room, Operation operation) {
  DiskRoom::SpaceWait space(room);
  while (true) {
    const IOStatus status = operation();
    if (!is_out_of_space(status)) return status;
    space.wait(0);
  }
}

}  // namespace

class RetryingFile : public rocksdb::FSWritableFile {
 public:
  RetryingFile(DiskRoom& room, std::string name, int file, std::uint64_t size)
      : room_(room), name_(std::move(name)), kind_(kind_of(name_)), file_(file), size_(size) {}
  ~RetryingFile() override {
    if (file_ >= 0) Close(IOOptions(), nullptr).PermitUncheckedError();
    if (log_owner_ == nullptr) return;
    std::lock_guard lock(log_owner_->newest_log_mutex_);
    if (log_owner_->newest_log_ == this) log_owner_->newest_log_ = nullptr;
  }

  // Only the newest log may be padded. A power cut during the removal of padding can leave zeros,
  // which would mean corruption if a later log had batches.
  IOStatus become_newest_log(RetryingFileSystem& owner) {
    log_owner_ = &owner;
    is_newest_log_ = true;
    std::lock_guard lock(owner.newest_log_mutex_);
    RetryingFile* const previous = std::exchange(owner.newest_log_, this);
    if (previous == nullptr) return IOStatus::OK();
    std::lock_guard previous_lock(previous->mutex_);
    previous->is_newest_log_ = false;
    return previous->remove_padding();
  }

  IOStatus Append(const Slice& data, const IOOptions&, IODebugContext*) override {
    std::lock_guard lock(mutex_);
    switch (kind_) {
      case FileKind::log:
        buffer_.append(data.data(), data.size());
        return IOStatus::OK();
      case FileKind::info_log:
        size_ += write_some(data, size_).written;
        return IOStatus::OK();
      case FileKind::table:
      case FileKind::other:
        return write_through(data);
    }
    return IOStatus::OK();
  }
  IOStatus Append(const Slice& data, const IOOptions& options, const rocksdb::DataVerificationInfo&,
                  IODebugContext* debug) override {
    return Append(data, options, debug);
  }
  IOStatus Flush(const IOOptions&, IODebugContext*) override { return IOStatus::OK(); }
  IOStatus Sync(const IOOptions&, IODebugContext*) override {
    std::lock_guard lock(mutex_);
    if (kind_ == FileKind::log) return write_buffer(/*sync=*/true);
    return room_.sync(file_) == 0 ? IOStatus::OK() : io_error("cannot sync", name_, errno);
  }
  bool IsSyncThreadSafe() const override { return true; }
  IOStatus RangeSync(std::uint64_t offset, std::uint64_t bytes, const IOOptions&,
                     IODebugContext*) override {
    // This only starts the writeback. The final sync reports any error.
    ::sync_file_range(file_, static_cast<off_t>(offset), static_cast<off_t>(bytes),
                      SYNC_FILE_RANGE_WRITE);
    return IOStatus::OK();
  }
  IOStatus Truncate(std::uint64_t size, const IOOptions&, IODebugContext*) override {
    std::lock_guard lock(mutex_);
    if (IOStatus status = write_buffer(/*sync=*/false); !status.ok()) return status;
    padding_ = {};
    if (::ftruncate(file_, static_cast<off_t>(size)) != 0)
      return io_error("cannot truncate", name_, errno);
    size_ = size;
    return IOStatus::OK();
  }
  IOStatus Close(const IOOptions&, IODebugContext*) override {
    std::lock_guard lock(mutex_);
    IOStatus status = write_buffer(/*sync=*/false);
    if (status.ok()) status = remove_padding();
    // Releases the preallocated space.
    if (allocated_ && ::ftruncate(file_, static_cast<off_t>(size_)) != 0 && status.ok())
      status = io_error("cannot truncate", name_, errno);
    if (::close(std::exchange(file_, -1)) != 0 && status.ok())
      status = io_error("cannot close", name_, errno);
    return status;
  }
  std::uint64_t GetFileSize(const IOOptions&, IODebugContext*) override {
    std::lock_guard lock(mutex_);
    return size_ + buffer_.size();
  }
  IOStatus InvalidateCache(std::size_t offset, std::size_t length) override {
    ::posix_fadvise(file_, static_cast<off_t>(offset), static_cast<off_t>(length),
                    POSIX_FADV_DONTNEED);
    return IOStatus::OK();
  }
  // Preallocation only reduces fragmentation, so it is skipped when space is short.
  IOStatus Allocate(std::uint64_t offset, std::uint64_t bytes, const IOOptions&,
                    IODebugContext*) override {
    if (room_.free_bytes() / 8 < bytes) return IOStatus::OK();
    allocated_ = true;
    ::fallocate(file_, FALLOC_FL_KEEP_SIZE, static_cast<off_t>(offset), static_cast<off_t>(bytes));
    return IOStatus::OK();
  }

 private:
  struct Written {
    std::size_t written = 0;
    int error = 0;  // errno, or 0 if everything was written
  };
  Written write_some(const Slice& data, std::uint64_t offset) const {
    Written done;
    while (done.written < data.size()) {
      const ssize_t bytes =
          room_.write(file_, data.data() + done.written, data.size() - done.written,
                      static_cast<off_t>(offset + done.written));
      if (bytes > 0)
        done.written += static_cast<std::size_t>(bytes);
      else if (bytes == 0 || errno != EINTR)
        return {done.written, bytes == 0 ? ENOSPC : errno};
    }
    return done;
  }

  // Returns errno, or 0.
  int set_direct_io(bool direct) {
    if (direct == is_direct_) return 0;
    if (::fcntl(file_, F_SETFL, direct ? O_DIRECT : 0) != 0) return errno;
    is_direct_ = direct;
    return 0;
  }

  // `pages` start with the page in which the file ends. A file system may refuse direct I/O, or
  // this alignment; the page cache is used then. Returns errno, or 0.
  int write_pages(std::string_view pages) {
    const std::uint64_t start = size_ - size_ % WriteBuffer::page_bytes;
    const auto write_all = [&](bool direct) {
      int error = set_direct_io(direct);
      for (std::size_t at = 0; at < pages.size() && error == 0; at += max_direct_bytes)
        error = write_some(pages.substr(at, max_direct_bytes), start + at).error;
      return error;
    };
    const int error = write_all(/*direct=*/true);
    return error == EINVAL ? write_all(/*direct=*/false) : error;
  }

  int write_unpadded() {
    std::size_t written = 0;
    if (const auto pages = buffer_.whole_pages(size_); pages.size() >= min_direct_bytes) {
      if (const int error = write_pages(pages); error != 0) return error;
      written = pages.size() - size_ % WriteBuffer::page_bytes;
    }
    if (const int error = set_direct_io(false); error != 0) return error;
    return write_some({buffer_.data() + written, buffer_.size() - written}, size_ + written).error;
  }

  // The records and their padding are a single request to the disk.
  int write_padded() {
    const std::uint64_t end = padding_.on_write(size_ + buffer_.size(), buffer_.size());
    const std::string_view pages = buffer_.padded_pages(size_, end, LogPadding::byte);
    return pages.empty() ? write_unpadded() : write_pages(pages);
  }

  IOStatus write_through(Slice data) {
    if (kind_ == FileKind::table && !room_.has_room_for_table(size_ + data.size()))
      return no_room_to_compact(name_);
    DiskRoom::SpaceWait space(room_);
    while (true) {
      const Written done = write_some(data, size_);
      size_ += done.written;
      data.remove_prefix(done.written);
      if (done.error == 0) return IOStatus::OK();
      if (!is_out_of_space(done.error)) return io_error("cannot write to", name_, done.error);
      if (kind_ == FileKind::table && !room_.has_room_for_table(size_ + data.size()))
        return no_room_to_compact(name_);
      space.wait(data.size());
    }
  }

  IOStatus remove_padding() {
    if (!std::exchange(padding_, {}).extends_past(size_)) return IOStatus::OK();
    return retry_on_full_disk(room_, [this] {
      return ::ftruncate(file_, static_cast<off_t>(size_)) == 0 && room_.sync(file_) == 0
                 ? IOStatus::OK()
                 : io_error("cannot truncate", name_, errno);
    });
  }

  IOStatus write_buffer(bool sync) {
    if (!padding_.may_overwrite(size_, {buffer_.data(), buffer_.size()}))
      if (IOStatus status = remove_padding(); !status.ok()) return status;
    DiskRoom::SpaceWait space(room_);
    bool pads = sync && buffer_.size() > 0 && is_newest_log_ && log_owner_->pads_;
    while (true) {
      int error = pads ? write_padded() : write_unpadded();
      if (error == 0 && sync && room_.sync(file_) != 0) error = errno;
      if (error == 0) break;
      if (!is_out_of_space(error)) return io_error("cannot write to", name_, error);
      if (::ftruncate(file_, static_cast<off_t>(size_)) != 0)
        return io_error("cannot truncate", name_, errno);
      padding_ = {};
      // Padding is optional, so it never waits for space.
      if (!std::exchange(pads, false)) space.wait(buffer_.size());
    }
    if (sync) uncache(size_, size_ + buffer_.size());
    size_ += buffer_.size();
    buffer_.clear();
    return IOStatus::OK();
  }

  // A log is rarely read soon. Its next writes reuse the pages dropped here, which is
  // cheaper than allocating new ones and evicts nothing else from the page cache.
  void uncache(std::uint64_t from, std::uint64_t to) {
    constexpr std::uint64_t step = 2u << 20;
    from -= from % step;
    to -= to % step;
    if (to > from) InvalidateCache(from, to - from).PermitUncheckedError();
  }

  DiskRoom& room_;
  const std::string name_;
  const FileKind kind_;
  std::mutex mutex_;  // a log is synced by one thread while another appends
  int file_;
  std::uint64_t size_;  // bytes written; for a log, up to its last sync
  WriteBuffer buffer_;
  std::atomic<bool> allocated_ = false;
  RetryingFileSystem* log_owner_ = nullptr;  // set for a new write-ahead log
  bool is_newest_log_ = false;
  bool is_direct_ = false;
  LogPadding padding_;
};

RetryingFileSystem::RetryingFileSystem(const std::shared_ptr<rocksdb::FileSystem>& disk,
                                       DiskRoom& room)
    : rocksdb::FileSystemWrapper(disk), room_(room) {}

IOStatus RetryingFileSystem::open(const std::string& name, int flags,
                                  std::unique_ptr<rocksdb::FSWritableFile>* result) {
  result->reset();
  const FileKind kind = kind_of(name);
  constexpr mode_t mode = 0644;
  DiskRoom::SpaceWait space(room_);
  int file = -1;
  while ((file = ::open(name.c_str(), flags | O_WRONLY | O_CLOEXEC, mode)) < 0) {
    if (errno == EINTR) continue;
    if (!is_out_of_space(errno)) return io_error("cannot open", name, errno);
    if (kind == FileKind::info_log) return open("/dev/null", 0, result);
    space.wait(0);
  }
  struct stat found{};
  const bool known = ::fstat(file, &found) == 0 && S_ISREG(found.st_mode);
  *result = std::make_unique<RetryingFile>(room_, name, file,
                                           known ? static_cast<std::uint64_t>(found.st_size) : 0);
  return IOStatus::OK();
}

IOStatus RetryingFileSystem::NewWritableFile(const std::string& name, const FileOptions&,
                                             std::unique_ptr<rocksdb::FSWritableFile>* result,
                                             IODebugContext*) {
  IOStatus status = open(name, O_CREAT | O_TRUNC, result);
  if (!status.ok() || !name.ends_with(".log")) return status;
  return static_cast<RetryingFile&>(**result).become_newest_log(*this);
}

IOStatus RetryingFileSystem::ReopenWritableFile(const std::string& name, const FileOptions&,
                                                std::unique_ptr<rocksdb::FSWritableFile>* result,
                                                IODebugContext*) {
  return open(name, O_CREAT, result);
}

// The file has its own buffer. RocksDB passes on what exceeds this size without copying it first.
FileOptions RetryingFileSystem::OptimizeForLogWrite(const FileOptions& options,
                                                    const rocksdb::DBOptions& database) const {
  FileOptions optimized = target()->OptimizeForLogWrite(options, database);
  optimized.writable_file_max_buffer_size = WriteBuffer::page_bytes;
  return optimized;
}

// Writes the info log through this file system. RocksDB logs while holding its locks, so these
// writes must never wait.
IOStatus RetryingFileSystem::NewLogger(const std::string& name, const IOOptions& options,
                                       std::shared_ptr<rocksdb::Logger>* result,
                                       IODebugContext* debug) {
  return FileSystem::NewLogger(name, options, result, debug);
}

IOStatus RetryingFileSystem::CreateDir(const std::string& name, const IOOptions& options,
                                       IODebugContext* debug) {
  return retry_on_full_disk(room_, [&] { return target()->CreateDir(name, options, debug); });
}

IOStatus RetryingFileSystem::CreateDirIfMissing(const std::string& name, const IOOptions& options,
                                                IODebugContext* debug) {
  return retry_on_full_disk(room_,
                            [&] { return target()->CreateDirIfMissing(name, options, debug); });
}

IOStatus RetryingFileSystem::DeleteFile(const std::string& name, const IOOptions& options,
                                        IODebugContext* debug) {
  if (name.ends_with(".log") && delete_gradually(name)) return IOStatus::OK();
  return target()->DeleteFile(name, options, debug);
}

IOStatus RetryingFileSystem::RenameFile(const std::string& from, const std::string& to,
                                        const IOOptions& options, IODebugContext* debug) {
  return retry_on_full_disk(room_, [&] { return target()->RenameFile(from, to, options, debug); });
}

IOStatus RetryingFileSystem::LockFile(const std::string& name, const IOOptions& options,
                                      rocksdb::FileLock** lock, IODebugContext* debug) {
  return retry_on_full_disk(room_, [&] { return target()->LockFile(name, options, lock, debug); });
}

}  // namespace warren::storage
