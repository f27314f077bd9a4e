#include "storage/patient_file_system.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <atomic>
#include <cerrno>
#include <cstring>
#include <mutex>
#include <string_view>
#include <utility>

#include "storage/disk_room.h"

namespace warren::storage {

using rocksdb::FileOptions;
using rocksdb::IODebugContext;
using rocksdb::IOOptions;
using rocksdb::IOStatus;
using rocksdb::Slice;

namespace {

// More than one commit of the usual size.
constexpr std::size_t keep_gathered = 8u << 20;

enum class FileKind : std::uint8_t {
  log,    // write-ahead log, manifest: gathered until it is synced
  table,  // of tables and blobs: a compaction's may not take the last room
  notes,  // what RocksDB tells of itself: dropped where there is no room
  other,
};

FileKind kind_of(std::string_view path) {
  const std::string_view name = path.substr(path.rfind('/') + 1);
  if (name.ends_with(".log") || name.starts_with("MANIFEST-")) return FileKind::log;
  if (name.ends_with(".sst") || name.ends_with(".blob")) return FileKind::table;
  if (name == "LOG" || name.starts_with("LOG.old.")) return FileKind::notes;
  return FileKind::other;
}

bool is_want_of_room(int error) {
  return error == ENOSPC || error == EDQUOT;
}

bool is_want_of_room(const IOStatus& status) {
  return status.IsNoSpace() ||
         (status.IsIOError() && status.ToString().ends_with(std::strerror(EDQUOT)));
}

IOStatus io_error(const char* what, const std::string& name, int error) {
  const std::string text = std::string(what) + ' ' + name;
  return is_want_of_room(error) ? IOStatus::NoSpace(text, std::strerror(error))
                                : IOStatus::IOError(text, std::strerror(error));
}

// RocksDB tries a compaction again that ends so, and nothing else changes.
IOStatus no_room_to_compact(const std::string& name) {
  IOStatus status = IOStatus::IOError("no room to compact into", name);
  status.SetRetryable(true);
  return status;
}

template <typename Operation>
IOStatus patiently(DiskRoom& room, Operation operation) {
  DiskRoom::Want want(room);
  while (true) {
    const IOStatus status = operation();
    if (!is_want_of_room(status)) return status;
    want.wait(0);
  }
}

}  // namespace

class PatientFile : public rocksdb::FSWritableFile {
 public:
  PatientFile(DiskRoom& room, std::string name, int file, std::uint64_t size)
      : room_(room), name_(std::move(name)), kind_(kind_of(name_)), file_(file), size_(size) {}
  ~PatientFile() override {
    if (file_ >= 0) Close(IOOptions(), nullptr).PermitUncheckedError();
  }

  IOStatus Append(const Slice& data, const IOOptions&, IODebugContext*) override {
    std::lock_guard lock(mutex_);
    switch (kind_) {
      case FileKind::log:
        gathered_.append(data.data(), data.size());
        return IOStatus::OK();
      case FileKind::notes:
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
    if (kind_ == FileKind::log) return write_gathered(/*sync=*/true);
    return room_.sync(file_) == 0 ? IOStatus::OK() : io_error("cannot sync", name_, errno);
  }
  bool IsSyncThreadSafe() const override { return true; }
  IOStatus RangeSync(std::uint64_t offset, std::uint64_t octets, const IOOptions&,
                     IODebugContext*) override {
    // Only begins the writing; what goes wrong is told by the sync at the end.
    ::sync_file_range(file_, static_cast<off_t>(offset), static_cast<off_t>(octets),
                      SYNC_FILE_RANGE_WRITE);
    return IOStatus::OK();
  }
  IOStatus Truncate(std::uint64_t size, const IOOptions&, IODebugContext*) override {
    std::lock_guard lock(mutex_);
    if (IOStatus status = write_gathered(/*sync=*/false); !status.ok()) return status;
    if (::ftruncate(file_, static_cast<off_t>(size)) != 0)
      return io_error("cannot truncate", name_, errno);
    size_ = size;
    return IOStatus::OK();
  }
  IOStatus Close(const IOOptions&, IODebugContext*) override {
    std::lock_guard lock(mutex_);
    IOStatus status = write_gathered(/*sync=*/false);
    // Gives back what was allocated ahead.
    if (allocated_ && ::ftruncate(file_, static_cast<off_t>(size_)) != 0 && status.ok())
      status = io_error("cannot truncate", name_, errno);
    if (::close(std::exchange(file_, -1)) != 0 && status.ok())
      status = io_error("cannot close", name_, errno);
    return status;
  }
  std::uint64_t GetFileSize(const IOOptions&, IODebugContext*) override {
    std::lock_guard lock(mutex_);
    return size_ + gathered_.size();
  }
  IOStatus InvalidateCache(std::size_t offset, std::size_t length) override {
    ::posix_fadvise(file_, static_cast<off_t>(offset), static_cast<off_t>(length),
                    POSIX_FADV_DONTNEED);
    return IOStatus::OK();
  }
  // Ahead of what is written, so that files lie in one piece: not worth the last room.
  IOStatus Allocate(std::uint64_t offset, std::uint64_t octets, const IOOptions&,
                    IODebugContext*) override {
    if (room_.free_octets() / 8 < octets) return IOStatus::OK();
    allocated_ = true;
    ::fallocate(file_, FALLOC_FL_KEEP_SIZE, static_cast<off_t>(offset), static_cast<off_t>(octets));
    return IOStatus::OK();
  }

 private:
  struct Written {
    std::size_t written = 0;
    int error = 0;  // of the operating system; 0: all is written
  };
  Written write_some(const Slice& data, std::uint64_t offset) const {
    Written done;
    while (done.written < data.size()) {
      const ssize_t octets =
          room_.write(file_, data.data() + done.written, data.size() - done.written,
                      static_cast<off_t>(offset + done.written));
      if (octets > 0)
        done.written += static_cast<std::size_t>(octets);
      else if (octets == 0 || errno != EINTR)
        return {done.written, octets == 0 ? ENOSPC : errno};
    }
    return done;
  }

  IOStatus write_through(Slice data) {
    if (kind_ == FileKind::table && !room_.has_room_for_table(size_ + data.size()))
      return no_room_to_compact(name_);
    DiskRoom::Want want(room_);
    while (true) {
      const Written done = write_some(data, size_);
      size_ += done.written;
      data.remove_prefix(done.written);
      if (done.error == 0) return IOStatus::OK();
      if (!is_want_of_room(done.error)) return io_error("cannot write to", name_, done.error);
      if (kind_ == FileKind::table && !room_.has_room_for_table(size_ + data.size()))
        return no_room_to_compact(name_);
      want.wait(data.size());
    }
  }

  IOStatus write_gathered(bool sync) {
    DiskRoom::Want want(room_);
    while (true) {
      const Written done = write_some(gathered_, size_);
      int error = done.error;
      if (error == 0 && sync && room_.sync(file_) != 0) error = errno;
      if (error == 0) break;
      if (!is_want_of_room(error)) return io_error("cannot write to", name_, error);
      if (::ftruncate(file_, static_cast<off_t>(size_)) != 0)
        return io_error("cannot truncate", name_, errno);
      want.wait(gathered_.size());
    }
    if (sync) uncache(size_, size_ + gathered_.size());
    size_ += gathered_.size();
    gathered_.clear();
    if (gathered_.capacity() > keep_gathered) gathered_.shrink_to_fit();
    return IOStatus::OK();
  }

  // A log is read at the next start only. Pages that it gives back serve its next writes, which is
  // cheaper than fresh ones, and push nothing else out of the cache.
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
  std::uint64_t size_;  // written; of a log, up to its last sync
  std::string gathered_;
  std::atomic<bool> allocated_ = false;
};

PatientFileSystem::PatientFileSystem(const std::shared_ptr<rocksdb::FileSystem>& disk,
                                     DiskRoom& room)
    : rocksdb::FileSystemWrapper(disk), room_(room) {}

IOStatus PatientFileSystem::open(const std::string& name, int flags,
                                 std::unique_ptr<rocksdb::FSWritableFile>* result) {
  result->reset();
  const FileKind kind = kind_of(name);
  constexpr mode_t mode = 0644;
  DiskRoom::Want want(room_);
  int file = -1;
  while ((file = ::open(name.c_str(), flags | O_WRONLY | O_CLOEXEC, mode)) < 0) {
    if (errno == EINTR) continue;
    if (!is_want_of_room(errno)) return io_error("cannot open", name, errno);
    if (kind == FileKind::notes) return open("/dev/null", 0, result);
    want.wait(0);
  }
  struct stat found{};
  const bool known = ::fstat(file, &found) == 0 && S_ISREG(found.st_mode);
  *result = std::make_unique<PatientFile>(room_, name, file,
                                          known ? static_cast<std::uint64_t>(found.st_size) : 0);
  return IOStatus::OK();
}

IOStatus PatientFileSystem::NewWritableFile(const std::string& name, const FileOptions&,
                                            std::unique_ptr<rocksdb::FSWritableFile>* result,
                                            IODebugContext*) {
  return open(name, O_CREAT | O_TRUNC, result);
}

IOStatus PatientFileSystem::ReopenWritableFile(const std::string& name, const FileOptions&,
                                               std::unique_ptr<rocksdb::FSWritableFile>* result,
                                               IODebugContext*) {
  return open(name, O_CREAT, result);
}

// Into a file of this system: RocksDB writes its notes with its locks held, so they never wait.
IOStatus PatientFileSystem::NewLogger(const std::string& name, const IOOptions& options,
                                      std::shared_ptr<rocksdb::Logger>* result,
                                      IODebugContext* debug) {
  return FileSystem::NewLogger(name, options, result, debug);
}

IOStatus PatientFileSystem::CreateDir(const std::string& name, const IOOptions& options,
                                      IODebugContext* debug) {
  return patiently(room_, [&] { return target()->CreateDir(name, options, debug); });
}

IOStatus PatientFileSystem::CreateDirIfMissing(const std::string& name, const IOOptions& options,
                                               IODebugContext* debug) {
  return patiently(room_, [&] { return target()->CreateDirIfMissing(name, options, debug); });
}

IOStatus PatientFileSystem::RenameFile(const std::string& from, const std::string& to,
                                       const IOOptions& options, IODebugContext* debug) {
  return patiently(room_, [&] { return target()->RenameFile(from, to, options, debug); });
}

IOStatus PatientFileSystem::LockFile(const std::string& name, const IOOptions& options,
                                     rocksdb::FileLock** lock, IODebugContext* debug) {
  return patiently(room_, [&] { return target()->LockFile(name, options, lock, debug); });
}

}  // namespace warren::storage
