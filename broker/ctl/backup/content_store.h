// ContentStore: the data files of one queue group, which hold the contents of messages by their
// ids. A file never changes, and all backups in a folder share it. One thread.
//
//   | contents | for each: entry, slot, length | XXH128 of that list | its length, u64 |
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <span>
#include <string>
#include <vector>

#include "broker/base/codec.h"
#include "broker/base/ids.h"
#include "broker/ctl/backup/files.h"

namespace warren::ctl::backup {

// The checksum that the name of a data file contains. Empty for any other name.
std::string checksum_in_name(std::string_view name);

class ContentStore {
 public:
  struct Location {
    EntryIndex entry;
    Slot slot;
    std::uint32_t file = 0, offset = 0, length = 0;
    MessageId id() const { return {entry, slot}; }
    std::uint32_t end() const { return offset + length; }
  };

  static constexpr std::size_t file_bytes = 16u << 20;  // flush() at about this size

  // The names of new files begin with `prefix`.
  ContentStore(Path directory, std::string prefix)
      : directory_(std::move(directory)), prefix_(std::move(prefix)) {}

  // Reads the list of a file. If several files have an id, the one that is loaded last is used.
  Checked<> load(const std::string& name);
  // Loads all files with the prefix, and ignores those whose list is damaged.
  Checked<> load_existing(const std::function<void()>& after_each_file = [] {});
  // Forgets the contents that are not among `live`, and the files of which less than a quarter is
  // live, so that a few old messages do not keep large files forever. REQUIRES: `live` is sorted.
  void keep_only(std::span<const MessageId> live);

  // Null if it is not stored. Valid until the store is changed.
  const Location* find(MessageId id);
  const std::string& file_name(std::uint32_t file) const { return names_[file]; }
  // The view is valid until the next call.
  Checked<std::string_view> read(MessageId id);

  // The content can be found after the next flush().
  void add(MessageId id, std::string_view content);
  std::size_t unflushed_bytes() const { return contents_.size(); }
  Checked<> flush();

 private:
  bool add_list(const std::string& name, std::string_view list, std::uint64_t content_bytes);
  void sort_locations();

  const Path directory_;
  const std::string prefix_;
  std::uint64_t last_number_ = 0;  // of the newest file
  std::vector<std::string> names_;
  std::vector<Location> locations_;
  std::size_t sorted_ = 0;      // this many locations are in order
  std::size_t last_found_ = 0;  // lookups are mostly sequential
  std::string contents_;
  ByteWriter list_;
  std::map<std::uint32_t, File> open_;
  std::string buffer_;  // the bytes that begin at buffered_
  Location buffered_;
};

}  // namespace warren::ctl::backup
