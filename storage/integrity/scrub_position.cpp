#include "storage/integrity/scrub_position.h"

#include <filesystem>
#include <fstream>
#include <system_error>

#include "storage/integrity/crc32c.h"

namespace warren::storage {

namespace {

std::string position_numbers(const ScrubPosition& position) {
  return std::to_string(position.table) + ' ' + std::to_string(position.group.value) + ' ' +
         std::to_string(position.index.value);
}

std::uint32_t position_checksum(const ScrubPosition& position) {
  const std::string numbers = position_numbers(position);
  return crc32c_extend(0, numbers.data(), numbers.size());
}

}  // namespace

std::optional<ScrubPosition> read_scrub_position(const std::string& path) {
  std::ifstream in(path);
  ScrubPosition position;
  std::uint32_t checksum = 0;
  in >> position.table >> position.group.value >> position.index.value >> checksum;
  return in && checksum == position_checksum(position) ? std::optional(position) : std::nullopt;
}

// It bypasses the store's file system, which would wait for space on a full disk.
void write_scrub_position(const std::string& path, const std::optional<ScrubPosition>& position) {
  std::error_code ignored;
  if (!position) {
    std::filesystem::remove(path, ignored);
    return;
  }
  const std::string temporary = path + ".new";
  std::ofstream out(temporary);
  out << position_numbers(*position) << ' ' << position_checksum(*position) << '\n';
  out.close();
  if (out) std::filesystem::rename(temporary, path, ignored);
}

}  // namespace warren::storage
