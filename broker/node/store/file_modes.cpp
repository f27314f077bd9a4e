#include "broker/node/store/file_modes.h"

#include <sys/stat.h>

#include <string>
#include <system_error>

#include "broker/runtime/log.h"

namespace warren {

namespace {

namespace fs = std::filesystem;

// "store.kept-…" and the like are stores that were set aside.
bool is_private_data(const std::string& name) {
  return name == "store" || name.starts_with("store.") || name == "transient" ||
         name == "history" || name == "ended-sessions";
}

std::error_code close_one(const fs::path& path) {
  std::error_code error;
  const fs::perms mode = fs::status(path, error).permissions();
  if (!error && (mode & fs::perms::others_all) != fs::perms::none)
    fs::permissions(path, fs::perms::others_all, fs::perm_options::remove, error);
  return error;
}

// The files are closed too, because a copy of them keeps their modes. `top` may be a link to
// another disk, but links below it are not followed.
void close_tree(const fs::path& top) {
  if (const std::error_code error = close_one(top))
    runtime::log_warning(
        "cannot close {0} to the other users of this machine: {1}. Run 'chmod -R o-rwx {0}' as its "
        "owner",
        top.string(), error.message());
  std::error_code error;
  for (fs::recursive_directory_iterator at(top, error), end; !error && at != end;
       at.increment(error))
    if (std::error_code unknown; !at->is_symlink(unknown)) close_one(at->path());
}

}  // namespace

void close_data_to_others(const fs::path& data_dir) {
  ::umask(::umask(S_IRWXG | S_IRWXO) | S_IRWXO);
  std::error_code error;
  for (fs::directory_iterator at(data_dir, error), end; !error && at != end; at.increment(error))
    if (is_private_data(at->path().filename().string())) close_tree(at->path());
}

}  // namespace warren
