// SlotHolder: decides which slots of a SlotTable one node runs, and how that node changes the
// table. Pure: any thread, one at a time.
//
// No slot runs on two nodes, because of three rules:
// - A node takes slots from another only if that one is dead or has lost its lease.
// - A node stops a slot before it offers it, and resumes it only once that offer can no longer
//   be committed.
// - After a gap in its lease, a node writes the table before it runs anything. That write and a
//   write that removes the node exclude each other.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "broker/jobs/slot_table.h"

namespace warren::jobs {

class SlotHolder {
 public:
  struct Facts {
    Owner self;
    // Numbers this node's leases from 1. It changes after each gap.
    std::uint64_t lease = 1;
    bool wants_jobs = true;  // false if the node is drained, leaving or stopping
    // The members that are dead, or that certainly have no lease at this moment.
    std::vector<Owner> gone;
    // The other nodes that can run jobs. They are added to a table that has no members, so that the
    // first node does not start all jobs only to hand most of them over.
    std::vector<Owner> candidates;
  };

  struct Decision {
    Slots running;
    // Write it by compare-and-set, after stopping the jobs outside `running`.
    std::optional<SlotTable> proposal;
  };

  // REQUIRES: `table` is not older than that of the previous call. A node without its lease must
  // not want jobs.
  Decision decide(const SlotTable& table, const Facts& facts);

 private:
  Slots offered_;  // in proposals that replace this revision:
  std::uint64_t revision_ = 0;
};

}  // namespace warren::jobs
