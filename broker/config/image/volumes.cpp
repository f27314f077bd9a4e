#include "broker/config/image/volumes.h"

#include <algorithm>
#include <fstream>
#include <system_error>
#include <utility>

namespace warren::config {

namespace {

namespace fs = std::filesystem;

constexpr char official_home[] = "/var/lib/rabbitmq";
constexpr char official_mnesia[] = "/var/lib/rabbitmq/mnesia";

// Docker, Podman and containerd name an anonymous volume with 64 hexadecimal digits.
bool is_anonymous(const MountPoint& mount) {
  fs::path source = mount.source_path;
  if (source.filename() == "_data") source = source.parent_path();
  const std::string name = source.filename().string();
  return name.size() == 64 && name.find_first_not_of("0123456789abcdef") == name.npos;
}

// Sorted. A directory that cannot be read has none.
std::vector<std::string> entry_names(const fs::path& directory) {
  std::vector<std::string> names;
  std::error_code error;
  for (fs::directory_iterator at(directory, error), end; !error && at != end; at.increment(error))
    names.push_back(at->path().filename().string());
  std::ranges::sort(names);
  return names;
}

bool may_hold_messages(const fs::path& directory) {
  const std::string name = directory.filename().string();
  std::error_code error;
  if (!fs::is_directory(directory, error)) return false;
  if (const fs::directory_iterator probe(directory, error); error)
    return is_rabbitmq_file_name(name);
  return std::ranges::any_of(entry_names(directory), [&](const std::string& entry) {
    return entry == "msg_stores" || entry == "msg_store_persistent" ||
           (name.contains('@') && (entry == "quorum" || entry == "stream" || entry == "queues"));
  });
}

// A directory that cannot be read is judged by its name.
bool may_hold_kafka_data(const fs::path& directory) {
  std::error_code error;
  for (const char* name : {"meta.properties", "__cluster_metadata-0", "__consumer_offsets-0",
                           "recovery-point-offset-checkpoint", "redpanda/controller"})
    if (fs::exists(directory / name, error)) return true;
  return error == std::errc::permission_denied && directory.filename().string().contains("kafka");
}

}  // namespace

bool is_rabbitmq_file_name(std::string_view name) {
  return name == "mnesia" || name == "rabbitmq" || name == ".erlang.cookie" ||
         name == "msg_stores" || name.contains('@');
}

bool is_within(std::string_view path, std::string_view directory) {
  return path.starts_with(directory) &&
         (path.size() == directory.size() || directory == "/" || path[directory.size()] == '/');
}

Volumes::Volumes(fs::path root) : root_(std::move(root)) {
  std::ifstream table(root_ / "proc/self/mountinfo");
  mounts_ = parse_mount_table(table);
}

fs::path Volumes::on_disk(const std::string& path) const {
  return root_ / fs::path(path).relative_path();
}

std::string Volumes::volume_of(const std::string& path) const {
  const MountPoint* deepest = nullptr;
  for (const MountPoint& mount : mounts_)
    if (is_within(path, mount.path) && (!deepest || mount.path.size() >= deepest->path.size()))
      deepest = &mount;
  if (deepest == nullptr || deepest->path == "/" || deepest->read_only) return {};
  return deepest->path == image_data_dir && is_anonymous(*deepest) ? "" : deepest->path;
}

std::vector<std::string> Volumes::rabbitmq_directories() const {
  std::vector<std::string> found;
  const auto add_if_mounted = [&](const std::string& path) {
    std::error_code error;
    if (volume_of(path) == path && fs::is_directory(on_disk(path), error)) found.push_back(path);
  };
  for (const MountPoint& mount : mounts_)  // the directory of a single node
    if (fs::path(mount.path).parent_path() == official_mnesia) add_if_mounted(mount.path);
  add_if_mounted(official_mnesia);
  if (!volume_of(official_home).empty()) found.emplace_back(official_home);
  for (const char* path : {"/bitnami/rabbitmq/mnesia", "/bitnami/rabbitmq", "/bitnami",
                           "/opt/bitnami/rabbitmq/.rabbitmq/mnesia"})
    add_if_mounted(path);
  return found;
}

// While a node joins a cluster again, its store is set aside and the file "join" exists.
bool Volumes::has_store(const std::string& directory) const {
  std::error_code error;
  return fs::is_directory(on_disk(directory) / "store", error) ||
         fs::is_regular_file(on_disk(directory) / "join", error);
}

bool Volumes::has_rabbitmq_files(const std::string& directory) const {
  return std::ranges::any_of(entry_names(on_disk(directory)), is_rabbitmq_file_name);
}

std::string Volumes::find_rabbitmq_node(const std::string& directory) const {
  for (const char* below : {"", "/mnesia", "/rabbitmq/mnesia"}) {
    const std::string base = directory + below;
    if (may_hold_messages(on_disk(base))) return base;
    for (const std::string& name : entry_names(on_disk(base)))
      if (may_hold_messages(on_disk(base) / name)) return fs::path(base) / name;
  }
  return {};
}

std::string Volumes::find_kafka_data(const std::string& directory) const {
  constexpr int max_depth = 2;  // as from /bitnami to kafka/data
  std::vector<fs::path> level{directory};
  for (int depth = 0; !level.empty(); ++depth)
    for (const fs::path& path : std::exchange(level, {})) {
      if (may_hold_kafka_data(on_disk(path))) return path;
      if (depth == max_depth) continue;
      for (const std::string& name : entry_names(on_disk(path)))
        if (std::error_code error;
            fs::is_directory(fs::symlink_status(on_disk(path / name), error)))
          level.push_back(path / name);
    }
  return {};
}

}  // namespace warren::config
