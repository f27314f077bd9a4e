// Restoring an archive to a moment, and checking that this is possible. These functions only read
// from the bucket, and they block. Any thread but a reactor.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "broker/archive/restore/replay_target.h"
#include "broker/archive/status.h"
#include "broker/base/ids.h"
#include "broker/bucket/bucket.h"
#include "broker/catalog/levels.h"

namespace warren::proto {
class ArchiveRecord;
}

namespace warren::archive {

// A moment that the archive has. Times are in milliseconds since 1970.
struct Moment {
  std::uint64_t time_ms = 0;  // it includes everything that was confirmed before this time
  bool is_newest = false;
  std::string cluster_name;
  catalog::Level level;
  std::vector<Gap> gaps;               // the latest ones before it
  std::vector<raft::Index> positions;  // by group
  std::string timeline;                // see format/names.h
  std::shared_ptr<const proto::ArchiveRecord> record;
};

// Returns the last moment at or before `until_ms`, or the newest one. Fails if there is none, or if
// that time is in a gap.
Result<Moment> find_moment(bucket::Bucket& bucket, std::optional<std::uint64_t> until_ms);

struct ReadProgress {
  std::uint64_t bytes = 0, total_bytes = 0, objects = 0, total_objects = 0;
};
// Called after each object. The work fails if it returns false.
using OnProgress = std::function<bool(const ReadProgress&)>;

// Reads and checks every object that a restore of the moment needs.
Result<ReadProgress> verify(bucket::Bucket& bucket, const Moment& moment,
                            const OnProgress& on_progress);

struct NewNode {
  std::string name, address;
  DiskId disk;
  // Random and not 0. The last one becomes the new cluster's id.
  std::vector<std::uint64_t> cluster_ids;
  static constexpr std::size_t ids_needed = 4;
  // The wall clock. The groups' time resumes at the moment when the restore ends.
  std::function<std::uint64_t()> wall_ms;
};

struct Restored {
  std::uint64_t cluster_id = 0;
  raft::MemberId member;  // the node in the catalog group
  catalog::Level level;
  ReadProgress read;
  std::vector<GroupId> failed_groups;  // that could not apply their logs at the moment
};

// Fills `target` with a cluster of one node that knows none of the archived cluster's nodes. The
// node applies the end of each log when it starts. After an error, the target must be discarded.
Result<Restored> restore(bucket::Bucket& bucket, const Moment& moment, const NewNode& node,
                         RestoreTarget& target, const OnProgress& on_progress);

}  // namespace warren::archive
