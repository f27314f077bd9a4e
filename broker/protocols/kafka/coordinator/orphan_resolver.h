// OrphanResolver: ends the transactions that are open in a stream or consumer group, but not at
// their coordinator. Owned by a part's worker, and lives as long as its reactor.
// docs/internals/decisions/0070-transactions-in-backups.md.
#pragma once

#include <cstdint>
#include <map>
#include <span>
#include <utility>

#include "broker/protocols/kafka/coordinator/transaction_markers.h"
#include "broker/protocols/kafka/transactions/orphan_watch.h"
#include "broker/service/backend/group_key.h"

namespace warren::kafka {

class OrphanResolver final : private service::GroupSink {
 public:
  explicit OrphanResolver(const CoordinatorPorts& ports) : ports_(ports), markers_(ports) {}

  // It ignores those that it is still checking. After a failure, it waits for the next report.
  void check(GroupId source, const PossibleOrphans& reported);

 private:
  using Check = std::pair<GroupId, TransactionNumber>;

  void on_outcomes(std::span<const queue::CommandOutcome> outcomes) override;
  void on_resolved(const Check& check, TransactionOutcome outcome);

  const CoordinatorPorts ports_;
  MarkerSender markers_;
  service::GroupKey key_;
  std::uint64_t last_tag_ = 0;
  std::map<Check, PossibleOrphan> running_;
  std::map<std::uint64_t, Check> asked_;  // by tag
};

}  // namespace warren::kafka
