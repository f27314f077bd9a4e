// HoldRecorder: keeps the catalog in step with the HeldQueues of one session. It marks the queues
// for which messages are held, deletes those that have lost a message, and removes the marks once
// the host has everything. It repeats each command until this node's catalog shows its effect.
// Owned by the session's owner; pure. docs/internals/decisions/0019-hosts-out-of-reach.md.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <vector>

#include "broker/base/clock.h"
#include "broker/base/ids.h"
#include "broker/catalog/commands/command.h"
#include "broker/catalog/snapshot.h"
#include "broker/queue_group/session/held_queues.h"

namespace warren::queue_group {

class HoldRecorder {
 public:
  struct Work {
    std::vector<catalog::Command> commands;  // for the catalog, in this order
    std::vector<HeldQueues::Loss> losses;    // each is reported once
  };

  HoldRecorder(NodeId holder, SessionId host) : holder_(holder), host_(host) {}

  // `is_delivered`: the host has answered every command that was held.
  Work turn(HeldQueues& held, bool is_delivered, const catalog::Snapshot& catalog, BootTime now);
  // The catalog has removed the marks with the host. This removes one that was still on its way.
  std::optional<catalog::Command> on_host_gone();
  bool rests() const { return first_obsolete_ == first_mark_; }  // no old mark is left to remove

 private:
  void record(HeldQueues& held, const catalog::Snapshot& catalog, BootTime now, Work& work);
  void delete_lost_queues(const catalog::Snapshot& catalog, BootTime now, Work& work);
  void remove_marks(const catalog::Snapshot& catalog, BootTime now, Work& work);
  const catalog::ParameterInfo* find_mark(const catalog::Snapshot& catalog,
                                          std::uint64_t number) const;

  const NodeId holder_;
  const SessionId host_;
  // Marks are numbered, so that an old one is never taken for the answer to a new one.
  std::uint64_t first_obsolete_ = 0, first_mark_ = 0;
  std::size_t marked_ = 0, marking_ = 0;  // queues that the catalog has, and that were sent to it
  std::deque<QueueId> lost_;
  std::size_t deleting_ = 0;  // the first of `lost_`
  BootTime mark_again_at_{}, delete_again_at_{}, remove_again_at_{};
};

}  // namespace warren::queue_group
