// warren-own-folder: gives Warren's data directory to the calling user. A new volume or a directory
// of the host belongs to root, and a volume that RabbitMQ has used belongs to RabbitMQ's user.
//
// The image permits this program alone to change owners and to write to other users' directories.
// It therefore reads no argument and no variable, and follows no link. It finds its targets in the
// kernel's mount table: /var/lib/warren, and the subfolder "warren" of a data volume.
#include <dirent.h>
#include <fcntl.h>
#include <linux/capability.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <cstdlib>
#include <filesystem>
#include <map>
#include <string>
#include <string_view>
#include <system_error>
#include <utility>
#include <vector>

#include "broker/config/image/volumes.h"

namespace {

namespace fs = std::filesystem;
using warren::config::image_data_dir;
using warren::config::image_subfolder;
using warren::config::Volumes;

constexpr int directory_flags = O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC;

// The file's capabilities are only permitted. If they were effective too, the kernel would refuse
// to run it in a container that lacks one of them.
void raise_capabilities() {
  __user_cap_header_struct header{_LINUX_CAPABILITY_VERSION_3, 0};
  __user_cap_data_struct sets[2] = {};
  if (::syscall(SYS_capget, &header, sets) != 0) return;
  sets[0].effective = sets[0].permitted;
  ::syscall(SYS_capset, &header, sets);
}

// Returns -1 if any part of the path is a link.
int open_directory(const fs::path& path) {
  int directory = ::open("/", directory_flags);
  for (const fs::path& name : path.relative_path()) {
    const int parent = std::exchange(directory, ::openat(directory, name.c_str(), directory_flags));
    ::close(parent);
  }
  return directory;
}

class Handover {
 public:
  // The contents come first, so that the next start tries again after a failure.
  bool give_tree(int parent, const char* name, bool is_top = true) {
    int opened = ::openat(parent, name, directory_flags);
    if (opened < 0 && errno == EACCES && give(parent, name))
      opened = ::openat(parent, name, directory_flags);
    if (opened < 0) return give(parent, name);  // not a directory
    DIR* entries = ::fdopendir(opened);
    if (entries == nullptr) return false;
    bool given = true;
    while (const dirent* entry = ::readdir(entries)) {
      const std::string_view child = entry->d_name;
      if (child == "." || child == ".." || (is_top && warren::config::is_rabbitmq_file_name(child)))
        continue;
      given = give_tree(opened, entry->d_name, false) && given;
    }
    ::closedir(entries);
    return given && give(parent, name);
  }

 private:
  // A file with several hard links changes its owner only if all of them are in the tree.
  bool give(int parent, const char* name) {
    const int file = ::openat(parent, name, O_PATH | O_NOFOLLOW | O_CLOEXEC);
    struct stat found{};
    bool given = file >= 0 && ::fstat(file, &found) == 0;
    if (given &&
        (S_ISDIR(found.st_mode) || ++links_seen_[{found.st_dev, found.st_ino}] == found.st_nlink))
      given = ::fchownat(file, "", ::getuid(), ::getgid(), AT_EMPTY_PATH) == 0;
    ::close(file);
    return given;
  }

  std::map<std::pair<dev_t, ino_t>, nlink_t> links_seen_;
};

bool give_folder(const fs::path& folder) {
  const int parent = open_directory(folder.parent_path());
  const std::string name = folder.filename();
  ::mkdirat(parent, name.c_str(), 0750);
  const bool given = Handover().give_tree(parent, name.c_str());
  if (!given) std::perror(folder.c_str());
  ::close(parent);
  return given;
}

bool is_unused(const fs::path& directory) {
  std::error_code error;
  for (fs::directory_iterator at(directory, error), end; !error && at != end; at.increment(error))
    if (at->path().filename() != "lost+found" && at->path().filename() != image_subfolder)
      return false;
  return !error;
}

// RABBITMQ_MNESIA_BASE may name any volume. Such a volume is new, or has RabbitMQ's files.
std::vector<std::string> data_volumes(const Volumes& volumes) {
  std::vector<std::string> found = volumes.rabbitmq_directories();
  found.resize(std::min<std::size_t>(found.size(), 1));
  for (const warren::MountPoint& mount : volumes.mounts()) {
    const auto contains_mount = [&](const char* directory) {
      return warren::config::is_within(mount.path, directory);
    };
    constexpr const char* excluded[] = {"/dev",
                                        "/etc",
                                        "/proc",
                                        "/run",
                                        "/sys",
                                        "/tmp",
                                        "/usr",
                                        "/var/log",
                                        "/bitnami",
                                        "/opt/bitnami",
                                        "/var/lib/rabbitmq",
                                        image_data_dir};
    if (volumes.volume_of(mount.path) != mount.path ||
        std::ranges::any_of(excluded, contains_mount))
      continue;
    if (is_unused(mount.path) || volumes.has_rabbitmq_files(mount.path) ||
        !volumes.find_rabbitmq_node(mount.path).empty())
      found.push_back(mount.path);
  }
  return found;
}

std::vector<fs::path> folders_to_give(const Volumes& volumes) {
  std::vector<fs::path> folders;
  for (const warren::MountPoint& mount : volumes.mounts())
    if (const fs::path folder = fs::path(mount.path) / image_subfolder; volumes.has_store(folder))
      folders.push_back(folder);
  if (volumes.has_store(image_data_dir)) folders.emplace_back(image_data_dir);
  if (!folders.empty()) return folders;
  // Kafka must still be able to use its data. The node does not start beside it.
  if (!volumes.find_kafka_data(image_data_dir).empty()) return {};
  if (!volumes.volume_of(image_data_dir).empty())
    return {volumes.has_rabbitmq_files(image_data_dir) ? fs::path(image_data_dir) / image_subfolder
                                                       : fs::path(image_data_dir)};
  folders.emplace_back(image_data_dir);
  for (const std::string& volume : data_volumes(volumes)) {
    const fs::path folder = fs::path(volume) / image_subfolder;
    if (std::error_code error; !fs::exists(folder, error) || fs::is_empty(folder, error))
      folders.push_back(folder);
  }
  return folders;
}

}  // namespace

int main(int argc, char**) {
  if (argc > 1) {
    std::fputs("warren-own-folder takes no arguments\n", stderr);
    return EXIT_FAILURE;
  }
  raise_capabilities();
  bool given = true;
  for (const fs::path& folder : folders_to_give(Volumes()))
    given = give_folder(folder) && given;
  return given ? EXIT_SUCCESS : EXIT_FAILURE;
}
