// SlotClaims: this node's part in the slot table of links. It gives jobs::SlotHolder the facts, and
// writes its proposals. Owned by LinkJobs; lives on its reactor.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "broker/jobs/slot_holder.h"
#include "broker/node/jobs/catalog_writer.h"
#include "broker/node/jobs/job_lease.h"
#include "broker/peers/wire.h"

namespace warren {

class SlotClaims {
 public:
  SlotClaims(const cluster::NodeStatus& status, const peers::Wire& wire, CatalogWriter& writer,
             Milliseconds lease)
      : status_(status), wire_(wire), writer_(writer), lease_(lease) {}

  // Returns the slots that this node may run. The table is created when there are jobs.
  jobs::Slots decide(const catalog::Snapshot& catalog, const std::optional<JobLease>& lease,
                     bool has_jobs, BootTime now);
  // REQUIRES: no job runs outside the slots that decide() has just returned.
  void write_proposal();

  const jobs::SlotTable& table() const { return table_; }
  // The nodes that have sent this node nothing for longer than a healthy one would.
  std::vector<jobs::Owner> silent_nodes(const catalog::Snapshot& catalog,
                                        Milliseconds at_least = {}) const;

 private:
  Milliseconds lease_expired_after() const { return lease_ * 5 / 4; }
  std::vector<jobs::Owner> nodes_without_lease(const catalog::Snapshot& catalog, BootTime now);
  jobs::SlotHolder::Facts facts(const catalog::Snapshot& catalog, const JobLease& lease,
                                BootTime now);

  const cluster::NodeStatus& status_;
  const peers::Wire& wire_;
  CatalogWriter& writer_;
  const Milliseconds lease_;
  jobs::SlotHolder holder_;
  std::string text_;  // of `table_`, as stored
  jobs::SlotTable table_;
  std::optional<jobs::SlotTable> proposal_;
  jobs::Owner self_;  // in the last lease
  BootTime had_lease_at_{0};
  // A term in which this node has led the catalog, and when that was first noticed.
  std::uint64_t led_term_ = 0;
  BootTime leads_since_{0};
};

}  // namespace warren
