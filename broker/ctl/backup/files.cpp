#include "broker/ctl/backup/files.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <system_error>

#define XXH_INLINE_ALL
#include <xxhash.h>

namespace warren::ctl::backup {

namespace {

std::unexpected<Failure> system_failure(const Path& path, int error = errno) {
  return failure(path.string() + ": " + std::generic_category().message(error));
}

Checked<> sync_directory(const Path& directory) {
  const auto opened = File::open(directory, O_RDONLY | O_DIRECTORY);
  if (!opened) return std::unexpected(opened.error());
  return opened->write_and_sync("");
}

}  // namespace

std::unexpected<Failure> damaged(const Path& file) {
  return failure(file.string() + ": the file is damaged");
}

Checked<File> File::open(const Path& path, int flags) {
  const int descriptor = ::open(path.c_str(), flags | O_CLOEXEC, S_IRUSR | S_IWUSR);
  if (descriptor >= 0) return File(path, descriptor);
  return errno == ENOENT ? failure(path.string() + ": the file is missing") : system_failure(path);
}

File::~File() {
  if (descriptor_ >= 0) ::close(descriptor_);
}

Checked<std::uint64_t> File::size() const {
  struct stat status{};
  if (::fstat(descriptor_, &status) != 0) return system_failure(path_);
  return static_cast<std::uint64_t>(status.st_size);
}

Checked<> File::read(std::uint64_t offset, std::string& bytes) const {
  for (std::size_t done = 0; done < bytes.size();) {
    const ssize_t count = ::pread(descriptor_, bytes.data() + done, bytes.size() - done,
                                  static_cast<off_t>(offset + done));
    if (count <= 0) return count == 0 ? damaged(path_) : system_failure(path_);
    done += static_cast<std::size_t>(count);
  }
  return {};
}

Checked<> File::write_and_sync(std::string_view bytes) const {
  while (!bytes.empty()) {
    const ssize_t count = ::write(descriptor_, bytes.data(), bytes.size());
    if (count < 0) return system_failure(path_);
    bytes.remove_prefix(static_cast<std::size_t>(count));
  }
  if (::fsync(descriptor_) != 0) return system_failure(path_);
  return {};
}

Checked<> File::lock(int operation) const {
  if (::flock(descriptor_, operation | LOCK_NB) == 0) return {};
  if (errno != EWOULDBLOCK) return system_failure(path_);
  return failure("another warrenctl is using " + path_.parent_path().string(), exit_timeout);
}

std::string checksum_of(std::string_view bytes) {
  const XXH128_hash_t hash = XXH3_128bits(bytes.data(), bytes.size());
  return fmt::format("{:016x}{:016x}", hash.high64, hash.low64);
}

Checked<std::string> read_whole(const Path& file) {
  const auto opened = File::open(file, O_RDONLY);
  if (!opened) return std::unexpected(opened.error());
  const auto size = opened->size();
  if (!size) return std::unexpected(size.error());
  std::string bytes(*size, '\0');
  if (auto read = opened->read(0, bytes); !read) return std::unexpected(read.error());
  return bytes;
}

Checked<std::string> read_checked(const Path& file, std::string_view checksum) {
  auto bytes = read_whole(file);
  if (bytes && checksum_of(*bytes) != checksum) return damaged(file);
  return bytes;
}

Checked<> write_whole(const Path& file, std::string_view bytes) {
  const Path temporary = file.parent_path() / "unfinished-file";
  ::unlink(temporary.c_str());
  const auto opened = File::open(temporary, O_WRONLY | O_CREAT | O_EXCL);
  if (!opened) return std::unexpected(opened.error());
  if (auto written = opened->write_and_sync(bytes); !written) return written;
  return rename_durably(temporary, file);
}

Checked<> rename_durably(const Path& from, const Path& to) {
  if (std::rename(from.c_str(), to.c_str()) != 0) return system_failure(to);
  return sync_directory(to.parent_path());
}

Checked<> make_directory(const Path& directory) {
  if (::mkdir(directory.c_str(), S_IRWXU) == 0) return sync_directory(directory / "..");
  if (errno != EEXIST) return system_failure(directory);
  return {};
}

Checked<> remove_tree(const Path& path) {
  std::error_code error;
  std::filesystem::remove_all(path, error);
  if (error) return system_failure(path, error.value());
  return {};
}

Checked<std::vector<std::string>> names_in(const Path& directory) {
  std::vector<std::string> names;
  std::error_code error;
  for (std::filesystem::directory_iterator entry(directory, error), end; !error && entry != end;
       entry.increment(error))
    names.push_back(entry->path().filename().string());
  if (error) return system_failure(directory, error.value());
  std::ranges::sort(names);
  return names;
}

}  // namespace warren::ctl::backup
