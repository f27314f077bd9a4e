// Replay: reads the groups of one moment from an archive, and checks that nothing is missing. It
// knows nothing of what the entries mean. It blocks; any one thread but a reactor.
#pragma once

#include <vector>

#include "broker/archive/format/objects.h"
#include "broker/archive/restore/bucket_reader.h"
#include "broker/archive/restore/restore.h"

namespace warren::archive {

class Replay {
 public:
  // Lists the objects that the moment needs. The arguments outlive the result.
  static Result<Replay> plan(bucket::Bucket& bucket, const Moment& moment,
                             const OnProgress& on_progress);

  // The catalog has objects of its own, so that it can be read before the queue groups. States are
  // passed on without members.
  Result<void> read_catalog(ReplayTarget& target) { return read(catalog_objects_, target); }
  Result<void> read_queue_groups(ReplayTarget& target) { return read(queue_objects_, target); }
  const ReadProgress& progress() const { return progress_; }

 private:
  struct Objects {
    std::vector<raft::GroupId> groups;
    std::vector<bucket::ObjectInfo> in_order;
  };

  Replay(bucket::Bucket& bucket, const Moment& moment, const OnProgress& on_progress);
  const proto::ArchivedGroup& head(raft::GroupId group) const;
  Objects& objects_of(raft::GroupId group);
  void add(raft::GroupId group, const bucket::ObjectInfo& object);
  Result<void> list_state_and_base(raft::GroupId group);
  Result<void> list_log();
  Result<void> read(const Objects& objects, ReplayTarget& target);
  Result<void> take(const std::string& name, const std::string& bytes, ReplayTarget& target);
  void take(Run run, ReplayTarget& target);

  BucketReader reader_;
  const Moment& moment_;
  const OnProgress& on_progress_;
  Objects catalog_objects_, queue_objects_;
  std::vector<raft::Index> through_;  // by group: the last index that was passed on
  ReadProgress progress_;
};

}  // namespace warren::archive
