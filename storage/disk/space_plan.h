// Decides when reclaiming space is worthwhile, and from which files. RocksDB counts a blob as
// garbage only after a compaction has merged its key with the tombstone (a sweep), and deletes a
// blob file once all of it is garbage. Messages removed in order therefore need no copying. After
// random removals, the live data is copied out of the oldest files, but never more than is
// reclaimed, so each byte costs at most one copy. Pure. Design §2.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

namespace warren::storage {

struct SpacePlanConfig {
  // Smaller amounts are not worth reclaiming. This is part of the space that a node may use beyond
  // its messages.
  std::uint64_t min_gain_bytes = 32u << 20;
  // While clients publish, garbage may grow to three quarters of the live bytes plus this amount:
  // the more of a file is garbage, the less is copied. Disk use should stay within twice the live
  // bytes plus 512 MiB, which must also cover the write-ahead log and the entries kept for other
  // members.
  std::uint64_t slack_bytes = 128u << 20;
  // The most to copy at a time, or an eighth of the live bytes, unless that would reclaim nothing.
  std::uint64_t copy_bytes = 256u << 20;
  // One compaction of a copy moves at most this many live bytes, and rewrites about this many bytes
  // of keys (copy_steps.h). No sweep and no other compaction runs meanwhile.
  std::uint64_t step_bytes = 1u << 30;
  std::uint64_t step_key_bytes = 16u << 20;
};

struct BlobFile {
  std::uint64_t bytes = 0;
  std::uint64_t garbage = 0;
  std::uint64_t number = 0;
};

struct SpaceUse {
  std::vector<BlobFile> files;  // the oldest first
  std::uint64_t key_bytes = 0;
  std::uint64_t wal_bytes = 0;  // size of the write-ahead log, which a sweep empties
  std::uint64_t entries = 0;    // entries in the files that are not known to be garbage
  std::uint64_t deleted = 0;    // entries deleted since the last sweep
  std::uint64_t trimmable = 0;  // bytes that trimming would remove from live entries
  std::uint64_t free = 0;       // free bytes on the disk

  std::uint64_t bytes() const;
  std::uint64_t live() const;  // bytes in the files that are not known to be garbage
};

// Estimates the bytes that a sweep would free.
std::uint64_t deleted_bytes(const SpaceUse& use);
// Whether to sweep now. `patient` means that enough time has passed since the last sweep to accept
// a smaller gain.
bool is_sweep_due(const SpacePlanConfig& config, const SpaceUse& use, bool patient);
// Whether a sweep might be worthwhile even if it is not due. deleted_bytes() assumes entries of
// average size, but the deleted ones may be a thousand times larger, or may have been deleted in
// the memtable and exist only in the write-ahead log.
bool may_sweep_pay(const SpacePlanConfig& config, const SpaceUse& use);
// Returns how many of the oldest files to copy the live data out of, or nullopt for none. `quiet`
// means that no publisher competes for the disk; then up to `credit` bytes may be copied for a
// smaller gain.
std::optional<std::size_t> files_to_copy(const SpacePlanConfig& config, const SpaceUse& use,
                                         bool quiet, std::uint64_t credit);
// The pause after a survey of the live entries, as a multiple of the time that the survey took. The
// first value also applies during a copy.
constexpr int idle_survey_pause = 4;
int busy_survey_pause(const SpaceUse& use);
// Whether to cancel a running copy and plan it again, given the bytes that messages needed when it
// started and need now.
bool is_copy_outdated(std::uint64_t wanted_then, std::uint64_t wanted);

}  // namespace warren::storage
