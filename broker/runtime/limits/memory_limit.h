// The memory limit of this process's control groups: a container's limit, or systemd's MemoryMax
// and MemoryHigh. The lowest limit of its own group and all ancestors applies, in cgroup v1, v2 or
// both. Any thread. Source: cgroups(7), proc_pid_mountinfo(5).
#pragma once

#include <cstdint>
#include <filesystem>
#include <optional>

namespace warren::runtime {

// Returns bytes, or nullopt if there is no readable limit. `root` contains /proc and /sys.
std::optional<std::uint64_t> control_group_memory_limit(const std::filesystem::path& root = "/");

// In cgroup v2, the buffers of sockets count against the limit. This returns the statistics file of
// the group with the lowest limit, or an empty path if no such group has a limit.
std::filesystem::path socket_memory_file(const std::filesystem::path& root = "/");
std::uint64_t socket_memory_bytes(const std::filesystem::path& file);

}  // namespace warren::runtime
