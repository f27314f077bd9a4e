// Volumes: the mounts of a container, and the places where other brokers keep their data.
// warren-own-folder is built from it too, so it uses only the standard library. Any thread.
#pragma once

#include <filesystem>
#include <string>
#include <string_view>
#include <vector>

#include "broker/base/mount_table.h"

namespace warren::config {

// The image declares a volume here, so the engine mounts an anonymous one unless the user does.
inline constexpr char image_data_dir[] = "/var/lib/warren";
// Warren's folder in a volume that was mounted for RabbitMQ.
inline constexpr char image_subfolder[] = "warren";

class Volumes {
 public:
  // Reads the mounts of this process. All paths are relative to `root`, which contains /proc.
  explicit Volumes(std::filesystem::path root = "/");

  const std::vector<MountPoint>& mounts() const { return mounts_; }
  std::filesystem::path on_disk(const std::string& path) const;

  // The mount point of the writable volume that contains `path`. Empty if there is none, or if it
  // is the image's own anonymous volume.
  std::string volume_of(const std::string& path) const;
  // The data directories of the official and Bitnami images that are on volumes, best first.
  std::vector<std::string> rabbitmq_directories() const;

  bool has_store(const std::string& directory) const;
  // Whether one of the directory's own entries is RabbitMQ's.
  bool has_rabbitmq_files(const std::string& directory) const;
  // Returns the directory of a RabbitMQ node at or below `directory` that may contain messages, or
  // an empty string. A directory that cannot be read may contain some.
  std::string find_rabbitmq_node(const std::string& directory) const;
  // Returns a data directory of Kafka or Redpanda that is `directory` or at most two levels below
  // it, or an empty string.
  std::string find_kafka_data(const std::string& directory) const;

 private:
  std::filesystem::path root_;
  std::vector<MountPoint> mounts_;
};

// Whether RabbitMQ creates a file of this name in its home or data directory.
bool is_rabbitmq_file_name(std::string_view name);

// Whether `path` is `directory` or below it. Both are normalized.
bool is_within(std::string_view path, std::string_view directory);

}  // namespace warren::config
