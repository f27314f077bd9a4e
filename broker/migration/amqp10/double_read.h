// Transfers a queue of RabbitMQ 4 in the passes that a ReadPlanner decides. One thread.
#pragma once

#include <cstdint>

#include "broker/migration/amqp10/read_planner.h"
#include "broker/migration/connections.h"

namespace warren::migration {

struct DoubleRead {
  Connections& connections;
  ReadPlanner& planner;
  // The source's own consumers of a quorum queue, or nothing for a classic queue.
  std::optional<std::uint64_t> quorum_consumers;
  bool is_probe = false;  // the queue seems empty, and a failure means that it has no leader
};

// Like TransferEngine::transfer(). A stop takes effect when the previewed messages have moved.
// REQUIRES: the connections have a link, and the request has a limit.
boost::asio::awaitable<Outcome<shovel::TransferResult>> transfer_in_both_views(
    DoubleRead job, shovel::TransferRequest request);

}  // namespace warren::migration
