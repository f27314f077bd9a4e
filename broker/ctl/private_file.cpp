#include "broker/ctl/private_file.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <fstream>
#include <system_error>

namespace warren::ctl {

namespace {

// Returns false if the file belongs to another user, and stays open to all. A file system without
// modes, such as a mounted share, shows its files as open whatever is asked of it.
bool close_to_others(int descriptor) {
  struct stat found{};
  if (::fstat(descriptor, &found) != 0) return false;
  if (!S_ISREG(found.st_mode) || (found.st_mode & S_IRWXO) == 0) return true;
  return ::fchmod(descriptor, found.st_mode & S_IRWXU) == 0 || found.st_uid == ::geteuid();
}

std::unexpected<std::string> write_error(const std::string& path) {
  return std::unexpected(
      fmt::format("cannot write {}: {}", path, std::generic_category().message(errno)));
}

}  // namespace

std::expected<void, std::string> prepare_private_file(const std::string& path) {
  // The reader of a named pipe would take the first close for the end.
  if (struct stat found{}; ::stat(path.c_str(), &found) == 0 && S_ISFIFO(found.st_mode)) return {};
  const int descriptor = ::open(path.c_str(), O_WRONLY | O_CREAT | O_CLOEXEC, S_IRUSR | S_IWUSR);
  if (descriptor < 0) return write_error(path);
  const bool is_private = close_to_others(descriptor);
  ::close(descriptor);
  if (is_private) return {};
  return std::unexpected(fmt::format(
      "cannot write {}: it is open to all users, and belongs to another one. Delete it, or choose "
      "another file",
      path));
}

std::expected<void, std::string> write_private_file(const std::string& path,
                                                    std::string_view bytes) {
  if (auto prepared = prepare_private_file(path); !prepared) return prepared;
  std::ofstream file(path, std::ios::binary);
  file << bytes;
  file.close();
  if (!file) return write_error(path);
  return {};
}

void make_output_private() {
  close_to_others(STDOUT_FILENO);
}

}  // namespace warren::ctl
