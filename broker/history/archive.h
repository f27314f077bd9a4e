// Archive: the samples that one node took in one run, which is a time without a restart, a stall or
// a jump of its clock. Only that node adds samples, so of two copies the longer is the better one.
// Nodes exchange and store records, which docs/internals/storage-format.md describes. A pure value
// with one owner.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "broker/history/track.h"

namespace warren::history {

// The runs of one node sort in the order in which they began, whatever its clock said.
struct RunId {
  NodeId node;
  Incarnation incarnation;
  std::uint32_t number = 0;  // within its process
  Period first;              // its first sample

  auto operator<=>(const RunId&) const = default;
};

void put_run(ByteWriter& out, const RunId& run);
RunId get_run(ByteReader& in);

struct Archive {
  RunId run;
  std::uint64_t cluster_id = 0;
  bool follows_reset = false;  // an operator has deleted the node's earlier runs
  Period last;                 // its last sample; none if it is empty
  PerTrack<Track> tracks;

  const Track& track(TrackKind kind) const { return tracks[std::to_underlying(kind)]; }
  bool covers(Period at) const { return run.first <= at && at <= last; }
  std::size_t memory_bytes() const;

  // Returns false if the points after `at` cannot be told from earlier ones, because of thinning.
  bool can_continue(Period at) const;
  // Returns a record with the points after `after`, or with all points if `after` is none.
  // REQUIRES: `after` is none, or can_continue(after).
  std::string record(Period after = {}) const;
};

struct Record {
  Period after;  // the last sample of the copy that it continues; none if it is complete
  Archive part;

  // Returns nullopt if the bytes are malformed, or have another format.
  static std::optional<Record> decode(std::string_view bytes);
  // Appends its points to `archive`. REQUIRES: archive.last == after.
  void append_to(Archive& archive) &&;
};

}  // namespace warren::history
