#include "broker/runtime/limits/memory_limit.h"

#include <algorithm>
#include <fstream>
#include <string>

#include "broker/runtime/limits/control_groups.h"

namespace warren::runtime {

namespace {

namespace fs = std::filesystem;

// cgroup v1 represents "no limit" as the largest possible number of pages.
constexpr std::uint64_t no_limit = std::uint64_t{1} << 62;

// "max" does not parse as a number, and so sets no limit.
void take_lower(std::uint64_t& lowest, const fs::path& file) {
  std::ifstream limit(file);
  if (std::uint64_t bytes = 0; limit >> bytes && bytes > 0) lowest = std::min(lowest, bytes);
}

// This limit covers all ancestor groups, including those that a container cannot see.
void take_inherited(std::uint64_t& lowest, const fs::path& file) {
  std::ifstream statistics(file);
  std::string name;
  for (std::uint64_t value = 0; statistics >> name >> value;)
    if (name == "hierarchical_memory_limit" && value > 0) lowest = std::min(lowest, value);
}

void take_limits_of(std::uint64_t& lowest, const fs::path& directory, bool version2) {
  if (version2) {
    take_lower(lowest, directory / "memory.max");
    take_lower(lowest, directory / "memory.high");
  } else {
    take_lower(lowest, directory / "memory.limit_in_bytes");
    take_inherited(lowest, directory / "memory.stat");
  }
}

}  // namespace

std::optional<std::uint64_t> control_group_memory_limit(const fs::path& root) {
  std::uint64_t lowest = no_limit;
  for (const ControlGroup& group : control_groups("memory", root))
    take_limits_of(lowest, group.directory, group.version2);
  if (lowest == no_limit) return std::nullopt;
  return lowest;
}

fs::path socket_memory_file(const fs::path& root) {
  fs::path file;
  std::uint64_t lowest = no_limit;
  for (const ControlGroup& group : control_groups("memory", root)) {
    const std::uint64_t before = lowest;
    if (group.version2) take_limits_of(lowest, group.directory, true);
    if (lowest < before) file = group.directory / "memory.stat";
  }
  return file;
}

std::uint64_t socket_memory_bytes(const fs::path& file) {
  if (file.empty()) return 0;
  std::ifstream statistics(file);
  std::string name;
  for (std::uint64_t value = 0; statistics >> name >> value;)
    if (name == "sock") return value;
  return 0;
}

}  // namespace warren::runtime
