// WalIndex: where the large values of one column family are in the write-ahead logs that this
// process has written, and how much of each log has not been deleted or overwritten. Owned by
// LinkingFileSystem; any thread. Decision 0031.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>

#include "storage/linked_blobs/wal_scanner.h"

namespace warren::storage {

enum class WalNumber : std::uint64_t {};

class WalIndex {
 public:
  // Smaller values are copied. This bounds the index to about 4 MiB for 256 MiB of logs.
  static constexpr std::uint64_t min_value_bytes = 8u << 10;
  static constexpr std::uint64_t min_log_bytes = 1u << 20;

  struct Location {
    WalNumber log{};
    std::uint64_t offset = 0;
  };

  // Values that were appended before this call are not found.
  void enable(std::uint32_t family);

  // Nothing is appended to earlier logs after this.
  void on_created(WalNumber number, std::string path);
  void on_appended(WalNumber number, std::string_view bytes);
  void on_synced(WalNumber number, std::uint64_t bytes);
  void on_deleted(WalNumber number);

  // Finds the latest value of a key, if it has the size and the CRC of `wanted`.
  std::optional<Location> find(std::string_view key, const WalValue& wanted);
  // Reserves a log for one blob file, and returns its path. It must be complete and synced, and
  // indexed values must fill seven eighths of it, because a link also keeps the rest on the disk.
  std::optional<std::string> claim(WalNumber number);

 private:
  struct Log {
    std::string path;
    WalScanner scanner;
    std::uint64_t synced_bytes = 0;
    std::uint64_t live_bytes = 0;
    bool is_claimed = false;
  };
  struct Indexed {
    WalNumber log{};
    WalValue value;
  };

  Log* find_log(WalNumber number);
  void apply(WalNumber number, const WalOperation& operation);

  std::mutex mutex_;
  std::optional<std::uint32_t> family_;
  WalNumber newest_{};
  std::map<WalNumber, Log> logs_;
  std::map<std::string, Indexed, std::less<>> values_;
};

}  // namespace warren::storage
