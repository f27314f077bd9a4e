#include "storage/read_ahead.h"

#include <algorithm>
#include <cstddef>

namespace warren::storage {

namespace {
constexpr std::size_t read_ahead_piece_bytes = 512u << 10, read_ahead_entry_cost = 512;
constexpr int pieces_per_follower = 4;
constexpr std::size_t most_read_ahead_pieces = 32;  // a follower may leave without its pieces
}  // namespace

std::shared_ptr<ReadAhead::Piece> ReadAhead::find(raft::Index index) const {
  const auto found = std::ranges::find_if(
      pieces_, [&](const auto& piece) { return piece->first <= index && index <= piece->last; });
  return found == pieces_.end() ? nullptr : *found;
}

std::vector<std::shared_ptr<ReadAhead::Piece>> ReadAhead::plan(raft::Index first, raft::Index end,
                                                               const LogGrowth& sizes) {
  std::vector<std::shared_ptr<Piece>> added;
  for (int count = 0; count < pieces_per_follower && first < end; ++count) {
    std::shared_ptr<Piece> piece = find(first);
    if (!piece) {
      raft::Index next = first;
      for (std::size_t bytes = 0; next < end && bytes < read_ahead_piece_bytes; next = next.next())
        bytes += sizes.size_of(next) + read_ahead_entry_cost;
      piece = added.emplace_back(std::make_shared<Piece>(first, next.previous()));
      if (pieces_.size() == most_read_ahead_pieces) pieces_.erase(pieces_.begin());
      pieces_.push_back(piece);
    }
    first = piece->last.next();
  }
  return added;
}

bool ReadAhead::is_read(raft::Index index) const {
  const auto piece = find(index);
  return piece && piece->is_read;
}

std::vector<raft::Entry> ReadAhead::take(raft::Index first, raft::Index last,
                                         std::uint64_t max_bytes) {
  std::vector<raft::Entry> taken;
  const auto piece = find(first);
  if (!piece || !piece->is_read) return taken;
  std::uint64_t bytes = 0;
  std::size_t at = first.value - piece->first.value;
  for (; at < piece->entries.size() && piece->entries[at].index <= last; ++at) {
    bytes += raft::uncompressed_size(piece->entries[at]);
    if (!taken.empty() && bytes > max_bytes) break;
    taken.push_back(piece->entries[at]);
  }
  if (at >= piece->entries.size()) std::erase(pieces_, piece);
  return taken;
}

void ReadAhead::keep_within(raft::Index first, raft::Index last) {
  std::erase_if(pieces_,
                [&](const auto& piece) { return piece->first < first || piece->last > last; });
}

}  // namespace warren::storage
