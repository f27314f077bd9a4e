#include "broker/bucket/folder_bucket.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <random>
#include <set>
#include <system_error>

namespace warren::bucket {

namespace {

namespace fs = std::filesystem;

constexpr const char* temporary_folder = ".warren-tmp";
// Far longer than a write, and than the difference between the clocks of machines.
constexpr std::chrono::hours stale_after{1};
// The umask decides whether the nodes of other users in the group may write.
constexpr mode_t file_mode = 0640, folder_mode = 0770;
constexpr std::size_t slowest_bytes_per_ms = 1024;

std::unexpected<Error> folder_error(const fs::path& path, int number = errno) {
  const bool is_refused = number == EACCES || number == EPERM || number == EROFS;
  const char* advice = "check the folder and its mount";
  if (is_refused) advice = "give the user of warren-server access to the folder, on every node";
  if (number == ENOSPC || number == EDQUOT) advice = "add space, or shorten the archive's --keep";
  return fail(
      is_refused ? ReplyCode::access_refused : ReplyCode::resource_error,
      fmt::format("{}: {}: {}", path.string(), std::generic_category().message(number), advice));
}

bool is_absent(int number) {
  return number == ENOENT || number == ENOTDIR;
}

// On NFS, a folder that another machine has deleted is stale.
bool lacks_folder(int number) {
  return number == ENOENT || number == ESTALE;
}

struct OpenFile {
  OpenFile(const fs::path& path, int flags)
      : fd(open(path.c_str(), flags | O_CLOEXEC, file_mode)) {}
  OpenFile(const OpenFile&) = delete;
  OpenFile& operator=(const OpenFile&) = delete;
  ~OpenFile() {
    if (fd >= 0) close(fd);
  }
  const int fd;
};

Result<void> write_and_sync(const fs::path& path, std::string_view bytes) {
  const OpenFile file(path, O_WRONLY | O_CREAT | O_EXCL);
  if (file.fd < 0) return folder_error(path);
  while (!bytes.empty()) {
    const ssize_t written = write(file.fd, bytes.data(), bytes.size());
    if (written < 0) return folder_error(path);
    bytes.remove_prefix(static_cast<std::size_t>(written));
  }
  if (fsync(file.fd) != 0) return folder_error(path);
  return {};
}

// Returns errno, or 0. Some network file systems change folders synchronously, and have no fsync
// for them.
int sync_folder(const fs::path& path) {
  const OpenFile folder(path, O_RDONLY | O_DIRECTORY);
  return folder.fd >= 0 && (fsync(folder.fd) == 0 || errno == EINVAL) ? 0 : errno;
}

// Returns the entries' names. Those of folders end with a slash, and so sort like their contents.
Result<std::vector<std::string>> sorted_entries(const fs::path& path) {
  std::vector<std::string> names;
  std::error_code error, vanished;
  for (fs::directory_iterator entry(path, error), end; !error && entry != end;
       entry.increment(error))
    names.push_back(entry->path().filename().string() +
                    (!entry->is_symlink(vanished) && entry->is_directory(vanished) ? "/" : ""));
  if (error && !is_absent(error.value())) return folder_error(path, error.value());
  std::ranges::sort(names);
  return names;
}

}  // namespace

// A missing root is an empty bucket, but a missing parent is probably a missing mount.
Result<void> FolderBucket::check_parent() const {
  if (access((root_.parent_path() / "").c_str(), X_OK) == 0) return {};
  return folder_error(root_.parent_path());
}

// It resolves links, which may block, so opening a bucket cannot check this.
Result<void> FolderBucket::check_outside_data_dir() const {
  std::error_code absent;
  for (fs::path folder = fs::weakly_canonical(root_, absent); folder.has_relative_path();
       folder = folder.parent_path())
    if (fs::equivalent(folder, data_dir_, absent))
      return fail(ReplyCode::precondition_failed,
                  fmt::format("{} is in the node's data directory, and would be lost with it: "
                              "choose a folder outside {}",
                              root_.string(), data_dir_.string()));
  return {};
}

Result<void> FolderBucket::check_anchor(const std::string& name) const {
  if (name.starts_with(anchor_))
    return data_dir_.empty() ? Result<void>() : check_outside_data_dir();
  const fs::path own = root_ / anchor_ / name.substr(0, name.find('/'));
  if (access(own.c_str(), F_OK) == 0) return {};
  return folder_error(own);
}

// A folder that vanishes is left to the caller's next step, which fails likewise.
Result<void> FolderBucket::make_folders(const fs::path& relative) const {
  fs::path path = root_.parent_path();
  for (const fs::path& part : root_.filename() / relative) {
    path /= part;
    if (mkdir(path.c_str(), folder_mode) != 0 && errno != EEXIST && !lacks_folder(errno))
      return folder_error(path);
  }
  return {};
}

Result<void> FolderBucket::put(const std::string& name, std::string_view bytes, const Call& call) {
  Result<void> done = check_parent();
  if (done) done = check_anchor(name);
  if (done) done = make_folders(temporary_folder);
  if (!done) return done;
  remove_stale_files();
  std::random_device random;
  const fs::path temporary =
      root_ / temporary_folder / fmt::format("{:08x}{:08x}.tmp", random(), random());
  call.expect(Milliseconds(bytes.size() / slowest_bytes_per_ms));
  done = write_and_sync(temporary, bytes);
  if (call.stop.stop_requested()) done = folder_error(temporary, ECANCELED);
  if (done) done = move_into_place(temporary, name);
  if (!done) unlink(temporary.c_str());
  return done ? check_anchor(name) : done;
}

Result<void> FolderBucket::move_into_place(const fs::path& temporary,
                                           const std::string& name) const {
  const fs::path target = root_ / name;
  // Any node's remove() may delete the new folders while they are empty.
  constexpr int max_attempts = 100;
  for (int attempt = 1; rename(temporary.c_str(), target.c_str()) != 0; ++attempt) {
    if (!lacks_folder(errno) || attempt == max_attempts) return folder_error(target);
    if (auto made = make_folders(fs::path(name).parent_path()); !made) return made;
  }
  // All of them, because another writer may have created one and not yet synced it.
  for (fs::path folder = target; folder != root_.parent_path();) {
    folder = folder.parent_path();
    const int number = sync_folder(folder);
    const bool is_unreadable_parent = number == EACCES && folder == root_.parent_path();
    if (number != 0 && !is_unreadable_parent) return folder_error(folder, number);
  }
  return {};
}

void FolderBucket::remove_stale_files() {
  const Deadline now = Deadline::clock::now();
  if (now < next_sweep_.load()) return;
  next_sweep_ = now + stale_after;
  const fs::path folder = root_ / temporary_folder;
  for (const std::string& name : sorted_entries(folder).value_or(std::vector<std::string>())) {
    std::error_code error;
    const auto written = fs::last_write_time(folder / name, error);
    if (!error && name.ends_with(".tmp") &&
        written + stale_after < fs::file_time_type::clock::now())
      unlink((folder / name).c_str());
  }
}

Result<std::string> FolderBucket::get(const std::string& name, const Call& call) {
  if (auto checked = check_parent(); !checked) return std::unexpected(checked.error());
  const fs::path path = root_ / name;
  const OpenFile file(path, O_RDONLY);
  struct stat status{};
  if (file.fd < 0 ? !is_absent(errno) : fstat(file.fd, &status) != 0) return folder_error(path);
  if (!S_ISREG(status.st_mode)) return fail(ReplyCode::not_found, "the object does not exist");
  if (std::cmp_greater(status.st_size, max_object_bytes)) return folder_error(path, EFBIG);
  std::string bytes(static_cast<std::size_t>(status.st_size), '\0');
  call.expect(Milliseconds(bytes.size() / slowest_bytes_per_ms));
  for (std::size_t size = 0; size < bytes.size();) {
    const ssize_t count = read(file.fd, bytes.data() + size, bytes.size() - size);
    if (count <= 0) return folder_error(path, count < 0 ? errno : EIO);
    size += static_cast<std::size_t>(count);
  }
  return bytes;
}

Result<Page> FolderBucket::list(const std::string& prefix, const std::string& after,
                                const Call& call) {
  Page page;
  Result<void> done = check_parent();
  if (done) done = walk("", prefix, after, call, page);
  if (!done) return std::unexpected(done.error());
  return page;
}

// `folder` is empty or ends with a slash. The limit on the length of paths bounds the depth.
Result<void> FolderBucket::walk(const std::string& folder, const std::string& prefix,
                                const std::string& after, const Call& call, Page& page) const {
  const auto entries = sorted_entries(root_ / folder);
  if (!entries) return std::unexpected(entries.error());
  for (const std::string& entry : *entries) {
    if (!page.is_last) break;
    if (call.stop.stop_requested()) return folder_error(root_, ECANCELED);
    call.expect({});
    std::string name = folder + entry;
    // Only the superuser can read the lost+found of a volume.
    if (name.starts_with(temporary_folder) || name == "lost+found/") continue;
    const bool is_folder = name.ends_with('/');
    if (!name.starts_with(prefix) && !(is_folder && prefix.starts_with(name))) continue;
    if (name <= after && !(is_folder && after.starts_with(name))) continue;
    struct stat status{};
    if (is_folder) {
      if (auto done = walk(name, prefix, after, call, page); !done) return done;
    } else if (stat((root_ / name).c_str(), &status) != 0) {
      if (!is_absent(errno)) return folder_error(root_ / name);
    } else if (S_ISREG(status.st_mode)) {
      page.is_last = page.objects.size() < max_names_per_request;
      if (page.is_last)
        page.objects.push_back({std::move(name), static_cast<std::uint64_t>(status.st_size)});
    }
  }
  return {};
}

Result<void> FolderBucket::remove(const std::vector<std::string>& names, const Call& call) {
  if (auto checked = check_parent(); !checked) return checked;
  std::set<fs::path> folders;
  for (const std::string& name : names) {
    if (call.stop.stop_requested()) return folder_error(root_, ECANCELED);
    call.expect({});
    const fs::path path = root_ / name;
    if (unlink(path.c_str()) != 0 && !is_absent(errno)) return folder_error(path);
    folders.insert(path.parent_path());
  }
  for (fs::path folder : folders) {
    call.expect({});
    // After a power failure, no object may return whose dependencies were deleted later.
    if (const int number = sync_folder(folder); number != 0 && !is_absent(number))
      return folder_error(folder, number);
    while (folder != root_ && (rmdir(folder.c_str()) == 0 || errno == ENOENT))
      folder = folder.parent_path();
  }
  return {};
}

}  // namespace warren::bucket
