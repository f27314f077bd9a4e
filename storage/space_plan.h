// When it pays to give space back, and which of it. RocksDB knows a blob file's garbage only once
// deletions have met their keys in a compaction, and frees the file when all of it is garbage: what
// messages leave behind in order needs no copying. What leaves at random is copied out of the
// oldest files, and never more than is gained: so no octet costs more than one copy. Pure.
// Design §2.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

namespace warren::storage {

struct SpacePlanConfig {
  // Not worth the trouble, and part of what a node may occupy beyond its messages.
  std::uint64_t least_octets = 32u << 20;
  // Beside publishers, garbage may grow to three quarters of the live octets and this: the more of
  // a file is garbage, the less is copied. The disk is to have twice the live octets and 512 MiB at
  // most; the write-ahead log, and what is kept for other members, need their part of these.
  std::uint64_t slack_octets = 128u << 20;
  // Copied in one go, at most, unless that would gain nothing. The room for it is needed at once.
  std::uint64_t copy_octets = 256u << 20;
};

struct BlobFile {
  std::uint64_t octets = 0;
  std::uint64_t garbage = 0;
};

struct SpaceUse {
  std::vector<BlobFile> files;  // the oldest first
  std::uint64_t key_octets = 0;
  std::uint64_t wal_octets = 0;  // of the write-ahead log, which a sweep empties
  std::uint64_t entries = 0;     // in the files, not known to be garbage
  std::uint64_t deleted = 0;     // of all entries, since deletions last met their keys
  std::uint64_t trimmable = 0;   // octets that live entries would lose
  std::uint64_t free = 0;        // on the disk

  std::uint64_t octets() const;
  std::uint64_t live() const;  // octets of the files, not known to be garbage
};

// Octets that deletions would free, about, if they met their keys.
std::uint64_t deleted_octets(const SpaceUse& use);
// Are deletions to meet their keys now? `patient`: that was asked long enough ago for less.
bool is_sweep_due(const SpacePlanConfig& config, const SpaceUse& use, bool patient);
// Could a sweep pay all the same? deleted_octets() goes by the average entry, and the deleted ones
// may be a thousand times as large, or have died in memory and lie in the write-ahead log alone.
bool may_sweep_pay(const SpacePlanConfig& config, const SpaceUse& use);
// How many of the oldest files to copy what lives out of. Nothing: none. `quiet`: nobody publishes,
// who would have to share the disk with it, and `credit` octets may be copied for less gain.
std::optional<std::size_t> files_to_copy(const SpacePlanConfig& config, const SpaceUse& use,
                                         bool quiet, std::uint64_t credit);
// Is a copy to end and to be planned anew? By the octets that messages wanted as it began, and do.
bool is_copy_outdated(std::uint64_t wanted_then, std::uint64_t wanted);

}  // namespace warren::storage
