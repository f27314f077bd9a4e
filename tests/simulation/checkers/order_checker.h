// OrderChecker: a queue that orders by routing key hands out a message only when no earlier one
// with that routing key is left in the log's state. It reads the keys from the entries, not from
// the queue. One for a run.
#pragma once

#include <map>
#include <string>
#include <utility>

#include "broker/queue/delivery.h"
#include "broker/queue/state/machine.h"
#include "broker/queue_group/entry_contents.h"
#include "tests/simulation/world.h"

namespace warren::simulation {

class OrderChecker {
 public:
  explicit OrderChecker(World& world) : world_(world) {}

  void on_entry(GroupId group, EntryIndex entry, const queue_group::EntryContents& contents);
  // `machine` is that of the leader which sends the delivery.
  void on_handout(GroupId group, const queue::Machine& machine, const queue::Delivery& delivery);

 private:
  World& world_;
  std::map<std::pair<GroupId, MessageId>, std::string> routing_keys_;
  std::map<QueueId, Term> terms_;  // of the latest handout
};

}  // namespace warren::simulation
