// HistoryFolder: the files of the history, one for each archive. docs/internals/storage-format.md
// has their format. No failure is fatal: the other nodes have copies, and a node runs without its
// history. Its calls block; any thread, one at a time.
#pragma once

#include <cstdint>
#include <filesystem>
#include <functional>
#include <string>
#include <string_view>

#include "broker/history/archive.h"

namespace warren::inspect {

class HistoryFolder {
 public:
  explicit HistoryFolder(std::filesystem::path path) : path_(std::move(path)) {}

  // The size of a record in a file.
  static std::uint64_t stored_bytes(std::string_view record);

  // Visits the intact beginning of each file, with the file's size, or 0 if the file must be
  // replaced before anything is appended. It deletes the files that have no intact beginning.
  void load(const std::function<void(history::Archive, std::uint64_t size)>& visit) const;
  // Appends a record, or replaces the file by it. After a failure, which is logged once, the file
  // must be replaced.
  bool write(const history::RunId& run, std::string_view record, bool replaces);
  void remove(const history::RunId& run) const;

 private:
  std::filesystem::path file_of(const history::RunId& run) const;
  std::string try_write(const std::filesystem::path& file, std::string_view record,
                        bool replaces) const;

  std::filesystem::path path_;
  bool is_failing_ = false;
};

}  // namespace warren::inspect
