// RowHold: keeps the parts of a stream's large body from being deleted, for as long as it exists.
// Nobody waits for it to be committed, so a reader needs no leader, and must still expect a part to
// be gone. Lives on the reactor of `groups`.
#pragma once

#include <cstdint>
#include <span>
#include <utility>
#include <vector>

#include "broker/service/backend/group_key.h"
#include "broker/service/backend/groups.h"

namespace warren::service {

class RowHold final : private GroupSink {
 public:
  RowHold(Groups& groups, GroupId group, QueueId stream, MessageId row) : key_(groups, this) {
    std::vector<queue::ClientCommand> commands;
    commands.emplace_back(
        queue::Hold{{key_.value(), 1}, queue::upload_of(key_.value(), 1), stream, row});
    groups.submit(group, std::move(commands));
  }
  RowHold(const RowHold&) = delete;
  RowHold& operator=(const RowHold&) = delete;

 private:
  void on_outcomes(std::span<const queue::CommandOutcome>) override {}

  GroupKey key_;
};

}  // namespace warren::service
