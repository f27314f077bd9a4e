#include "broker/ctl/commands/move_folder.h"

#include <fcntl.h>
#include <sys/file.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cstdlib>
#include <filesystem>
#include <system_error>
#include <utility>
#include <vector>

#include "broker/ctl/backup/files.h"

namespace warren::ctl {

namespace {

bool path_exists(const backup::Path& path) {
  return ::access(path.c_str(), F_OK) == 0;
}

bool can_create_files_in(backup::Path directory) {
  while (!path_exists(directory) && directory.has_relative_path())
    directory = directory.parent_path();
  return ::access((directory / ".").c_str(), W_OK) == 0;
}

backup::Path default_move_folder() {
  for (const auto& [variable, below] :
       {std::pair("XDG_STATE_HOME", "warren-move"), std::pair("HOME", ".local/state/warren-move")})
    if (const char* base = std::getenv(variable); base != nullptr && *base == '/')
      if (backup::Path path = backup::Path(base) / below; can_create_files_in(path)) return path;
  return "warren-move";
}

backup::Checked<> write_with_checksum(const backup::Path& file, std::string_view bytes) {
  backup::Path directory;
  for (const backup::Path& part : file.parent_path())
    if (directory /= part; !path_exists(directory))
      if (auto made = backup::make_directory(directory); !made) return made;
  const auto lock = backup::File::open(directory / "lock", O_RDWR | O_CREAT);
  if (!lock) return std::unexpected(lock.error());
  if (auto locked = lock->lock(LOCK_EX); !locked) return locked;
  return backup::write_whole(file, std::string(bytes) + backup::checksum_of(bytes));
}

backup::Checked<std::string> read_with_checksum(const backup::Path& file) {
  backup::Checked<std::string> bytes = backup::read_whole(file);
  if (!bytes) return bytes;
  const std::size_t size = bytes->size() - std::min(bytes->size(), backup::checksum_size);
  const std::string checksum = bytes->substr(size);
  bytes->resize(size);
  if (backup::checksum_of(*bytes) != checksum) return backup::damaged(file);
  return bytes;
}

template <typename Value>
shovel::Outcome<Value> as_outcome(backup::Checked<Value> checked) {
  if (!checked) return std::unexpected(checked.error().text);
  if constexpr (std::is_void_v<Value>)
    return {};
  else
    return *std::move(checked);
}

}  // namespace

migration::Folder move_folder(const std::optional<std::string>& path) {
  std::error_code ignored;
  const backup::Path root =
      std::filesystem::absolute(path ? backup::Path(*path) : default_move_folder(), ignored);
  std::array<char, 256> host{};
  ::gethostname(host.data(), host.size() - 1);
  migration::Folder folder{root.string(), host.data(), !root.empty() && can_create_files_in(root)};
  folder.list = [root](const std::string& directory) -> shovel::Outcome<std::vector<std::string>> {
    if (!path_exists(root / directory)) return {};
    return as_outcome(backup::names_in(root / directory));
  };
  folder.read = [root](const std::string& name) {
    return as_outcome(read_with_checksum(root / name));
  };
  folder.write = [root](const std::string& name, std::string_view bytes) {
    return as_outcome(bytes.empty() ? backup::remove_tree(root / name)
                                    : write_with_checksum(root / name, bytes));
  };
  return folder;
}

}  // namespace warren::ctl
