// ArchiveChecker: restores moments while the archive is written and pruned, and compares them with
// the source. One for a run.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "tests/simulation/archive/restored_node.h"
#include "tests/simulation/archive/written_moments.h"
#include "tests/simulation/clients/workload.h"

namespace warren::simulation {

class ArchiveChecker {
 public:
  // REQUIRES: the cluster has its committed logs.
  ArchiveChecker(Cluster& cluster, const Workload& workload, SimBucket& bucket, Milliseconds keep);

  // True if the newest moment includes these entries, by group.
  bool has_archived(const std::vector<raft::Index>& ends) const;
  const WrittenMoment* newest() const { return moments_.newest(); }
  bool is_kept(std::uint64_t time_ms) const;
  // Restores the newest moment, and another one. REQUIRES: there is a moment.
  void check_restores();

 private:
  struct Confirm {
    BootTime at;
    Key key;
    QueueId queue;
  };

  void on_created(const SimBucket::Sender& sender, const std::string& name);
  void on_deleted(const SimBucket::Sender& sender, const std::vector<std::string>& names);
  const WrittenMoment& any_kept();
  void report(const WrittenMoment& written, const std::string& what);
  void verify(const WrittenMoment& written);
  void restore(const WrittenMoment& written);
  void count_cases(const archive::Moment& moment, const RestoredDisk& disk);
  void start_node(const WrittenMoment& written, NodeId node);
  RestoredNode::Messages unsettled_confirms(const WrittenMoment& written) const;

  Cluster& cluster_;
  World& world_;
  const Workload& workload_;
  SimBucket& bucket_;
  WrittenMoments moments_;
  std::vector<Confirm> confirms_;
  std::uint64_t copied_through_ = 0;  // changes whenever a group has copied live entries
  bool has_pruned_ = false;
  // These bound the time that a run takes.
  int restores_left_ = 5, faulty_restores_left_ = 8, starts_left_ = 1;
};

}  // namespace warren::simulation
