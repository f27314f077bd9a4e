// Durable, private files with XXH128 checksums, and the error type of the backup commands.
// Blocking: any thread.
#pragma once

#include <cstdint>
#include <expected>
#include <filesystem>
#include <memory>
#include <span>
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
  bool is_disk_full = false;
  bool is_list = false;  // `text` has one error on each line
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
  // An empty file without a name, which therefore disappears even if the process is killed.
  static Checked<File> open_scratch(const Path& directory);
  File(File&& other) noexcept
      : path_(std::move(other.path_)), descriptor_(std::exchange(other.descriptor_, -1)) {}
  ~File();

  const Path& path() const { return path_; }
  Checked<std::uint64_t> size() const;
  // Fills all of `bytes`.
  Checked<> read(std::uint64_t offset, std::span<char> bytes) const;
  Checked<> write(std::string_view bytes) const;
  Checked<> sync() const;
  // `operation` is LOCK_SH or LOCK_EX. It does not wait, and lasts until the file is closed.
  Checked<> lock(int operation) const;

 private:
  File(Path path, int descriptor) : path_(std::move(path)), descriptor_(descriptor) {}

  Path path_;
  int descriptor_;
};

inline constexpr std::size_t checksum_size = 32;  // hexadecimal digits
std::string checksum_of(std::string_view bytes);

// Writes a file piece by piece. It appears complete or not at all.
class FileWriter {
 public:
  // REQUIRES: no other writer uses that directory.
  static Checked<FileWriter> create(const Path& directory);
  FileWriter(FileWriter&&) noexcept;
  ~FileWriter();

  Checked<> append(std::string_view bytes);
  std::uint64_t size() const;
  std::string checksum() const;
  // Gives the file its name. Nothing can be appended afterwards.
  Checked<> commit(const std::string& name);

 private:
  struct State;
  explicit FileWriter(std::unique_ptr<State> state);

  std::unique_ptr<State> state_;
};
// The name that such a file has until then.
inline constexpr char unfinished_file[] = "unfinished-file";

// Reads the file piece by piece.
Checked<> check_file(const Path& file, std::string_view checksum);
Checked<std::string> read_whole(const Path& file);
Checked<std::string> read_checked(const Path& file, std::string_view checksum);
// Uses a FileWriter.
Checked<> write_whole(const Path& file, std::string_view bytes);
Checked<> rename_durably(const Path& from, const Path& to);
// Does nothing if it exists.
Checked<> make_directory(const Path& directory);
Checked<> remove_tree(const Path& path);
// Sorted.
Checked<std::vector<std::string>> names_in(const Path& directory);

}  // namespace warren::ctl::backup
