// MarkerSender: writes the markers that end a transaction in its streams and groups. They pass
// alarms, storage limits and locks. Owned by a part's worker, and lives as long as its reactor.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <span>
#include <vector>

#include "broker/protocols/kafka/coordinator/group_channel.h"
#include "broker/protocols/kafka/transactions/transaction_command.h"
#include "broker/service/backend/group_key.h"

namespace warren::kafka {

struct Markers {
  TransactionNumber transaction;
  std::int16_t epoch = 0;
  bool commits = false;
  std::vector<QueueId> streams{};
  std::vector<GroupKey> groups{};
};

class MarkerSender final : private service::GroupSink {
 public:
  explicit MarkerSender(const CoordinatorPorts& ports) : ports_(ports) {}

  // `done` learns whether all were applied, and may run within the call. Without a quorum it may
  // take any time, so do not repeat the call before. A stream that this reactor's catalog lacks
  // counts as deleted.
  void send(const Markers& markers, std::function<void(bool are_applied)> done);

 private:
  struct Sent {
    std::size_t undecided = 0;
    std::function<void(bool)> done;
    bool are_applied = true;
  };

  void on_outcomes(std::span<const queue::CommandOutcome> outcomes) override;

  const CoordinatorPorts ports_;
  service::GroupKey key_;
  std::uint64_t last_tag_ = 0;
  std::map<std::uint64_t, Sent> sent_;  // by tag
};

}  // namespace warren::kafka
