#include "storage/disk/gradual_delete.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <filesystem>

namespace warren::storage {

namespace {

constexpr off_t delete_step_bytes = 2 << 20;

bool sync_parent_of(const std::filesystem::path& path) {
  const int directory = ::open(path.parent_path().c_str(), O_RDONLY | O_CLOEXEC);
  if (directory < 0) return false;
  const bool synced = ::fsync(directory) == 0;
  ::close(directory);
  return synced;
}

}  // namespace

bool delete_gradually(const std::string& path) {
  const int file = ::open(path.c_str(), O_WRONLY | O_CLOEXEC);
  if (file < 0) return false;
  struct stat found{};
  const bool unlinked = ::fstat(file, &found) == 0 && found.st_size > delete_step_bytes &&
                        ::unlink(path.c_str()) == 0;
  // Another hard link keeps the contents. Without the sync, a power cut could bring the file back
  // truncated, which would look like damage.
  if (unlinked && ::fstat(file, &found) == 0 && found.st_nlink == 0 && sync_parent_of(path))
    for (off_t size = found.st_size - delete_step_bytes; size > 0; size -= delete_step_bytes)
      if (::ftruncate(file, size) != 0) break;
  ::close(file);
  return unlinked;
}

}  // namespace warren::storage
