// ContentStore: the data files of one queue group, which hold the contents of messages by their
// ids. A file never changes, and all backups in a folder share it. One thread.
//
//   | contents | for each: entry, slot, length | XXH128 of that list | its length, u64 |
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "broker/base/codec.h"
#include "broker/base/ids.h"
#include "broker/ctl/backup/content_locations.h"
#include "broker/ctl/backup/files.h"

namespace warren::ctl::backup {

// The checksum that the name of a data file contains. Empty for any other name.
std::string checksum_in_name(std::string_view name);

class ContentStore {
 public:
  static constexpr std::size_t file_bytes = 16u << 20;  // flush() at about this size

  // The names of new files begin with `prefix`.
  ContentStore(Path directory, std::string prefix);
  ContentStore(const ContentStore&) = delete;
  ContentStore& operator=(const ContentStore&) = delete;

  // Reads the list of a file. If several files have an id, the one that is loaded last is used.
  Checked<> load(const std::string& name);
  // Loads all files with the prefix, and ignores those that are damaged.
  Checked<> load_existing(const std::function<void()>& after_each_file = [] {});

  // --- Choosing what a new backup reuses of the loaded files.
  // Counts the content as still needed, and returns whether it is stored. Once for each id.
  Checked<bool> mark_live(MessageId id);
  // Forgets the contents after `newest`, and the files of which less than a quarter is live, so
  // that a few old messages do not keep large files forever.
  void reuse_through(MessageId newest);
  // Uses such a file after all, if it has this content.
  Checked<> reinstate(MessageId id);

  Checked<std::optional<ContentLocation>> find(MessageId id);
  const std::string& file_name(std::uint32_t file) const { return files_[file].name; }
  // The view is valid until the next call.
  Checked<std::string_view> read(MessageId id);
  // Closes the files, and frees the buffers.
  void release();

  // The content can be found after the next flush().
  Checked<> add(MessageId id, std::string_view content);
  std::size_t unflushed_bytes() const { return writer_ ? writer_->size() : 0; }
  Checked<> flush();

 private:
  struct DataFile {
    std::string name;
    std::uint32_t content_bytes = 0;
    std::uint64_t live_bytes = 0;
    std::optional<MessageId> reused_through{};  // none: all its contents can be used
    bool is_sparse = false;
  };

  bool add_file(const std::string& name, std::string_view list, std::uint64_t content_bytes);
  Checked<> read_file(std::uint32_t file, std::uint32_t offset, std::span<char> bytes);

  const Path directory_;
  const std::string prefix_;
  std::uint64_t last_number_ = 0;  // of the newest file
  std::vector<DataFile> files_;
  ContentLocations locations_;
  std::optional<FileWriter> writer_;
  ByteWriter list_;  // of the file that is being written
  std::map<std::uint32_t, File> open_;
  std::string buffer_;  // the bytes at buffered_
  ContentLocation buffered_;
};

}  // namespace warren::ctl::backup
