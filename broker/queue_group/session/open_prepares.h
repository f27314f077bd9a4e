// OpenPrepares: the transactions that a session has asked a local group to prepare, until that
// group has applied their commit or abort. Their messages are not in their queues before then. A
// part of SessionCommands; pure.
#pragma once

#include <algorithm>
#include <cstdint>
#include <deque>
#include <map>
#include <utility>
#include <vector>

#include "broker/base/ids.h"
#include "broker/queue/transactions/transaction_id.h"

namespace warren::queue_group {

class OpenPrepares {
 public:
  struct Prepare {
    std::vector<QueueId> queues;
    bool skips_unreachable = false;  // see queue::TransactionStep
    bool is_held = false;            // its coordinator may not have waited for the host
  };

  void add(const queue::TransactionId& id, Prepare prepare) { open_[id] = std::move(prepare); }
  void erase(const queue::TransactionId& id) { open_.erase(id); }
  Prepare* find(const queue::TransactionId& id) {
    const auto found = open_.find(id);
    return found == open_.end() ? nullptr : &found->second;
  }
  bool has_held() const {
    return std::ranges::any_of(open_, [](const auto& item) { return item.second.is_held; });
  }

  // The transaction ends when the session's first `commands` commands have an outcome.
  void end_after(const queue::TransactionId& id, std::uint64_t commands) {
    if (open_.contains(id)) ending_.emplace_back(commands, id);
  }
  void on_decided(std::uint64_t commands) {
    for (; !ending_.empty() && ending_.front().first <= commands; ending_.pop_front())
      open_.erase(ending_.front().second);
  }

 private:
  std::map<queue::TransactionId, Prepare> open_;
  std::deque<std::pair<std::uint64_t, queue::TransactionId>> ending_;
};

}  // namespace warren::queue_group
