#include "broker/ctl/backup/content_locations.h"

#include <algorithm>
#include <string>

#include "broker/base/codec.h"

namespace warren::ctl::backup {

namespace {

constexpr std::size_t contents_per_block = 1024, cached_blocks = 256;

MessageId read_listed_id(ByteReader& in) {
  return {EntryIndex(in.varint()), Slot(static_cast<std::uint32_t>(in.varint()))};
}

}  // namespace

bool ContentLocations::add(std::uint32_t file, std::string_view list, std::uint32_t content_bytes) {
  std::vector<Block> blocks;
  std::uint64_t offset = 0;
  std::size_t count = 0;
  for (ByteReader in(list); !in.at_end();) {
    const std::size_t before = in.remaining();
    const MessageId id = read_listed_id(in);
    const std::uint64_t length = in.varint();
    if (!in.ok() || length > content_bytes - offset) return false;
    if (blocks.empty() || count == contents_per_block || id <= blocks.back().last) {
      blocks.push_back({id, id, 0, file, static_cast<std::uint32_t>(offset),
                        static_cast<std::uint32_t>(content_bytes + list.size() - before)});
      count = 0;
    }
    ++count;
    blocks.back().last = id;
    blocks.back().list_bytes += static_cast<std::uint32_t>(before - in.remaining());
    offset += length;
  }
  if (offset != content_bytes) return false;
  for (Block& block : blocks) {
    block.number = blocks_++;
    if (runs_.empty() || block.first <= runs_.back().back().last) runs_.emplace_back();
    runs_.back().push_back(block);
  }
  return true;
}

Checked<std::optional<ContentLocation>> ContentLocations::find(MessageId id) {
  for (auto run = runs_.rbegin(); run != runs_.rend(); ++run) {
    const auto block = std::ranges::lower_bound(*run, id, {}, &Block::last);
    if (block == run->end() || id < block->first) continue;
    const auto contents = decode(*block);
    if (!contents) return std::unexpected(contents.error());
    const auto found = std::ranges::lower_bound(*contents, id, {}, &Listed::id);
    if (found == contents->end() || found->id() != id) continue;
    const std::uint32_t offset =
        found == contents->begin() ? block->content_offset : std::prev(found)->end;
    return ContentLocation{block->file, offset, found->end - offset};
  }
  return std::nullopt;
}

Checked<std::span<const ContentLocations::Listed>> ContentLocations::decode(const Block& block) {
  cache_.resize(cached_blocks);
  Cached& cached = cache_[block.number % cached_blocks];
  if (cached.block == block.number) return std::span<const Listed>(cached.contents);
  std::string list(block.list_bytes, '\0');
  if (auto done = read_(block.file, block.list_offset, list); !done)
    return std::unexpected(done.error());
  cached.block = block.number;
  cached.contents.clear();
  std::uint32_t end = block.content_offset;
  for (ByteReader in(list); !in.at_end();) {
    const MessageId id = read_listed_id(in);
    end += static_cast<std::uint32_t>(in.varint());
    cached.contents.push_back({id.entry, id.slot, end});
  }
  return std::span<const Listed>(cached.contents);
}

}  // namespace warren::ctl::backup
