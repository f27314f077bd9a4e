#include "broker/node/restore/restore_directory.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <fstream>
#include <string>
#include <system_error>
#include <utility>

#include "storage/closed_store.h"

namespace warren {

namespace {

namespace fs = std::filesystem;

constexpr char restoring_directory[] = "store.restoring",
               refused_restore_file[] = "restore-refused";

// A store that cannot be read counts too. One that has a version above 1 has joined a cluster.
bool has_node_data(const fs::path& data_dir) {
  if (DataDirectory(data_dir).has_join_plan()) return true;
  const std::string store = data_dir / "store";
  const auto version = storage::peek_store_version(store);
  if (!version || *version > 1U) return true;
  if (!*version) return false;
  const auto members = storage::peek_configuration(store, raft::GroupId(catalog_group_id.value));
  return !members || *members;
}

Result<std::unique_ptr<RestoreDirectory>> require_completed(const fs::path& data_dir,
                                                            const std::string& restore) {
  const std::string completed = DataDirectory(data_dir).completed_restore();
  if (completed == restore) return nullptr;
  return fail(
      ReplyCode::precondition_failed,
      fmt::format("{} already has data{}, and nothing was changed. Restore into an empty data_dir, "
                  "or start without --restore-archive to use that data",
                  data_dir.string(), completed.empty() ? "" : " from the restore of " + completed));
}

bool is_on_another_disk(const fs::path& store) {
  struct stat own{}, parent{};
  return ::lstat(store.c_str(), &own) == 0 && ::stat(store.parent_path().c_str(), &parent) == 0 &&
         (S_ISLNK(own.st_mode) || own.st_dev != parent.st_dev);
}

// It conflicts with the lock of storage::Database.
Result<int> lock_store(const fs::path& store) {
  const fs::path file = store / "warren-lock";
  const int descriptor = ::open(file.c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0644);
  struct flock whole{.l_type = F_WRLCK, .l_whence = SEEK_SET};
  if (descriptor >= 0 && ::fcntl(descriptor, F_OFD_SETLK, &whole) == 0) return descriptor;
  const std::string reason =
      errno == EAGAIN ? "another process uses this data directory. Stop it" : std::strerror(errno);
  if (descriptor >= 0) ::close(descriptor);
  return fail(ReplyCode::internal_error, fmt::format("cannot lock {}: {}", file.string(), reason));
}

Result<void> make_empty(const fs::path& directory) {
  std::error_code error;
  fs::create_directory(directory, error);
  for (fs::directory_iterator at(directory, error), end; !error && at != end;)
    if (fs::remove_all(at->path(), error); !error) at.increment(error);
  if (!error) return {};
  return fail(ReplyCode::internal_error,
              fmt::format("cannot create or empty {}: {}", directory.string(), error.message()));
}

}  // namespace

Result<void> check_no_unfinished_restore(const fs::path& data_dir) {
  const fs::path directory = data_dir / restoring_directory;
  if (std::error_code error; !fs::exists(directory, error)) {
    // The record of a restore must not vouch for the data that replaces a deleted store.
    const DataDirectory data(data_dir);
    if (data.completed_restore().empty() || has_node_data(data_dir)) return {};
    return data.set_completed_restore("");
  }
  return fail(ReplyCode::precondition_failed,
              fmt::format("{} has an unfinished restore. Start with --restore-archive to begin it "
                          "again, or delete {} to start without the archive's data",
                          data_dir.string(), directory.string()));
}

RestoreDirectory::RestoreDirectory(const fs::path& data_dir, std::string restore, int lock)
    : data_(data_dir),
      store_(data_dir / "store"),
      path_(data_dir / restoring_directory),
      restore_(std::move(restore)),
      lock_(lock) {}

Result<std::unique_ptr<RestoreDirectory>> RestoreDirectory::begin(const fs::path& data_dir,
                                                                  std::string restore) {
  if (has_node_data(data_dir)) return require_completed(data_dir, restore);
  if (is_on_another_disk(data_dir / "store"))
    return fail(ReplyCode::precondition_failed,
                fmt::format("{}/store is a link or a mount point, which a restore cannot replace. "
                            "Put all of data_dir on that disk",
                            data_dir.string()));
  if (const auto prepared = DataDirectory(data_dir).prepare_store(); !prepared)
    return std::unexpected(prepared.error());
  const auto lock = lock_store(data_dir / "store");
  if (!lock) return std::unexpected(lock.error());
  std::unique_ptr<RestoreDirectory> made(new RestoreDirectory(data_dir, std::move(restore), *lock));
  // Another process may have had the lock meanwhile.
  if (has_node_data(data_dir)) return require_completed(data_dir, made->restore_);
  made->is_begun_ = true;
  made->has_written_ = !check_no_unfinished_restore(data_dir);
  Result<void> done = made->data_.set_completed_restore("");
  if (done) done = make_empty(made->path_);
  if (!done) return std::unexpected(done.error());
  return made;
}

RestoreDirectory::~RestoreDirectory() {
  if (is_begun_ && has_written_)
    (void)make_empty(path_);
  else if (std::error_code error; is_begun_)
    fs::remove_all(path_, error);
  ::close(lock_);
}

void RestoreDirectory::refuse() const {
  std::ofstream(path_.parent_path() / refused_restore_file) << restore_ << '\n';
}

Result<void> RestoreDirectory::check_not_refused() const {
  const fs::path file = path_.parent_path() / refused_restore_file;
  std::string refused;
  std::getline(std::ifstream(file), refused);
  if (refused != restore_) return {};
  return fail(
      ReplyCode::precondition_failed,
      fmt::format("the time of --until was in the future when it was first given. Check its "
                  "time zone. If it is right, delete {}",
                  file.string()));
}

// The record counts only beside a store with data, so it may come first.
Result<void> RestoreDirectory::finish() {
  Result<void> done = data_.set_completed_restore(restore_);
  if (done) done = make_empty(store_);
  if (done) done = data_.replace_empty_store(path_);
  if (done) is_begun_ = false;
  return done;
}

Result<void> RestoreDirectory::skip() {
  Result<void> done = data_.set_completed_restore(restore_);
  if (done) has_written_ = false;
  return done;
}

}  // namespace warren
