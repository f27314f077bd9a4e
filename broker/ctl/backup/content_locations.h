// ContentLocations: finds a content in the lists of data files. It keeps the first and the last id
// of each block of a list, and decodes a block when it is needed, so it takes about 50 bytes for a
// thousand contents, and a cache of 4 MiB. A part of ContentStore.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <span>
#include <string_view>
#include <vector>

#include "broker/base/ids.h"
#include "broker/ctl/backup/files.h"

namespace warren::ctl::backup {

struct ContentLocation {
  std::uint32_t file = 0, offset = 0, length = 0;
  std::uint32_t end() const { return offset + length; }
};

class ContentLocations {
 public:
  // Fills the bytes from that offset of that file.
  using Read = std::function<Checked<>(std::uint32_t file, std::uint32_t offset, std::span<char>)>;

  explicit ContentLocations(Read read) : read_(std::move(read)) {}

  // The list follows the file's `content_bytes`. Returns false, without effect, if it is malformed.
  bool add(std::uint32_t file, std::string_view list, std::uint32_t content_bytes);
  // If several files have the id, the one that was added last is used.
  Checked<std::optional<ContentLocation>> find(MessageId id);
  void release_cache() { cache_ = decltype(cache_)(); }

 private:
  struct Block {
    MessageId first, last;
    std::uint32_t number = 0, file = 0;
    std::uint32_t content_offset = 0, list_offset = 0, list_bytes = 0;
  };
  struct Listed {
    EntryIndex entry;
    Slot slot;
    std::uint32_t end = 0;  // the offset after its content
    MessageId id() const { return {entry, slot}; }
  };
  struct Cached {
    std::optional<std::uint32_t> block;
    std::vector<Listed> contents;
  };

  Checked<std::span<const Listed>> decode(const Block& block);

  Read read_;
  // The ids of a run ascend. Files are written in that order, so only a content that is copied
  // again begins a new run.
  std::vector<std::vector<Block>> runs_;
  std::uint32_t blocks_ = 0;
  std::vector<Cached> cache_;  // by the block's number, modulo its size
};

}  // namespace warren::ctl::backup
