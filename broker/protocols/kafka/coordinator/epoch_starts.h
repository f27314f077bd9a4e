// Starts the new leader epoch of truncated streams: it finds the first new offsets, sets the groups
// back to them, and commits them. After a forced recovery, it also fences all transactions. Lives
// on the reactor of its ports. docs/internals/decisions/0063-leader-epochs.md.
#pragma once

#include <cstddef>
#include <optional>
#include <vector>

#include "broker/base/done.h"
#include "broker/catalog/topics/epoch_table.h"
#include "broker/protocols/kafka/coordinator/group_channel.h"
#include "broker/protocols/kafka/coordinator/transaction_coordinator.h"
#include "broker/runtime/timer.h"
#include "broker/service/callback_guard.h"
#include "broker/service/log/log.h"

namespace warren::kafka {

struct TruncatedStream {
  catalog::Truncation truncation;
  std::optional<std::vector<catalog::EpochStart>> saved{};  // as in catalog::StartEpochs
};

// A stream that fails does not stop the others. `done` may destroy the starter.
// REQUIRES: catalog::awaits_epoch() has been true for each stream since its truncation.
class EpochStarter {
 public:
  static constexpr std::size_t max_streams = 4096;

  EpochStarter(const CoordinatorPorts& ports, service::Log& log,
               std::vector<TruncatedStream> streams, Done<void> done);

 private:
  bool is_restore() const { return streams_.front().saved.has_value(); }
  void search_more();
  void search(const TruncatedStream& stream, Ordinal low, Ordinal high, Ordinal probe);
  void on_found(const TruncatedStream& stream, const Result<Ordinal>& start);
  void truncate_groups();
  void on_truncated(GroupId host, GroupOutcome outcome);
  void commit();
  void finish();

  service::Definitions& definitions_;
  service::Log& log_;
  GroupChannel channel_;
  TransactionCoordinator transactions_;
  const std::vector<TruncatedStream> streams_;
  Done<void> done_;
  std::size_t next_ = 0, unanswered_ = 0;
  bool has_removed_members_ = false;
  catalog::StartEpochs command_;
  Result<void> result_;
  runtime::Timer timer_;
  service::CallbackGuard guard_;
};

// Runs an EpochStarter after a forced recovery, until no stream is left. Each node has one.
class RecoveryEpochs {
 public:
  RecoveryEpochs(const CoordinatorPorts& ports, service::Log& log)
      : ports_(ports), log_(log), timer_(ports.reactor) {}

  void on_catalog(const catalog::Snapshot& catalog);
  void stop();

 private:
  void run();

  const CoordinatorPorts ports_;
  service::Log& log_;
  std::optional<EpochStarter> starter_;
  runtime::Timer timer_;
  bool is_stopped_ = false;
};

}  // namespace warren::kafka
