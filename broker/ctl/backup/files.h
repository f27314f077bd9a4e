// Durable, private files with XXH128 checksums, and the error type of the backup commands.
// Blocking: any thread.
#pragma once

#include <cstdint>
#include <expected>
#include <filesystem>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "broker/ctl/options.h"

namespace warren::ctl::backup {

using Path = std::filesystem::path;

struct Failure {
  std::string text;
  int code = exit_data;
};
template <typename Value = void>
using Checked = std::expected<Value, Failure>;
inline std::unexpected<Failure> failure(std::string text, int code = exit_data) {
  return std::unexpected(Failure{std::move(text), code});
}
std::unexpected<Failure> damaged(const Path& file);

class File {
 public:
  // `flags` are those of open(2). Only the owner can read a file that this creates.
  static Checked<File> open(const Path& path, int flags);
  File(File&& other) noexcept
      : path_(std::move(other.path_)), descriptor_(std::exchange(other.descriptor_, -1)) {}
  ~File();

  Checked<std::uint64_t> size() const;
  // Fills all of `bytes`.
  Checked<> read(std::uint64_t offset, std::string& bytes) const;
  Checked<> write_and_sync(std::string_view bytes) const;
  // `operation` is LOCK_SH or LOCK_EX. It does not wait, and lasts until the file is closed.
  Checked<> lock(int operation) const;

 private:
  File(Path path, int descriptor) : path_(std::move(path)), descriptor_(descriptor) {}

  Path path_;
  int descriptor_;
};

inline constexpr std::size_t checksum_size = 32;  // hexadecimal digits
std::string checksum_of(std::string_view bytes);

Checked<std::string> read_whole(const Path& file);
Checked<std::string> read_checked(const Path& file, std::string_view checksum);
// The file appears complete or not at all. REQUIRES: no other writer uses its directory.
Checked<> write_whole(const Path& file, std::string_view bytes);
Checked<> rename_durably(const Path& from, const Path& to);
// Does nothing if it exists.
Checked<> make_directory(const Path& directory);
Checked<> remove_tree(const Path& path);
// Sorted.
Checked<std::vector<std::string>> names_in(const Path& directory);

}  // namespace warren::ctl::backup
