// RoundPlanner: counts the source's queues, and decides which of them a round reads. One thread.
#pragma once

#include <deque>
#include <vector>

#include "broker/migration/transfer/worker_pool.h"

namespace warren::migration {

class RoundPlanner {
 public:
  // Both arguments must outlive this.
  RoundPlanner(TransferState& state, std::deque<Task>& tasks) : state_(state), tasks_(tasks) {}

  // Appends to the tasks. REQUIRES: `worker` is connected.
  asio::awaitable<Outcome<>> plan(Worker& worker, const std::vector<Queue>& queues,
                                  const Routes& routes, Verify verify);
  // Warns about those of the auto-delete queues that have messages.
  asio::awaitable<Outcome<>> check_auto_delete(Worker& worker, std::vector<Queue> queues);

 private:
  asio::awaitable<void> renew_expiry(Worker& worker, const Queue& queue);
  asio::awaitable<Outcome<>> consume_nothing(Worker& worker, const Queue& queue);
  void plan_task(const Queue& queue, const QueueStatus& status, Verify verify);
  bool waits_for_consumers(const Task& task);
  bool may_read(const Queue& queue);
  void merge_session_tasks();
  void warn_about_auto_delete(const Queue& queue) const;

  TransferState& state_;
  std::deque<Task>& tasks_;
};

}  // namespace warren::migration
