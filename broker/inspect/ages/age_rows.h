// The rows about the ages of messages and the activity of consumers. Pure values: any thread.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "broker/base/ids.h"

namespace warren::inspect {

// Each value is unset if there is no such message, or if it is unknown.
struct QueueAges {
  QueueId queue;
  std::optional<std::uint64_t> ready_ms, unacknowledged_ms;
  std::optional<std::uint64_t> head_timestamp;  // as its publisher set it
  std::uint64_t delayed_bytes = 0;              // for which the released rows have no field
};

struct ConsumerActivity {
  std::string node, channel;  // with `number`, they identify the consumer
  ConsumerNumber number;
  std::string client;  // the name that its client gave itself; may be empty
  std::uint64_t unacknowledged = 0;
  std::uint64_t held_ms = 0;               // since the oldest of those was delivered
  std::uint64_t deliveries = 0, acks = 0;  // in the last complete meter period
  // How many more messages it could be sent now. Unset if there is no limit.
  std::optional<std::uint64_t> room;

  // The unused fraction of its prefetch or credit.
  double capacity() const {
    if (!room) return 1;
    return *room == 0 ? 0
                      : static_cast<double>(*room) / static_cast<double>(*room + unacknowledged);
  }
};

// Of the stuck consumers of one queue, the one that has held a message longest.
struct StuckConsumer {
  QueueId queue_id;
  std::uint64_t messages = 0, held_ms = 0;
  std::uint64_t consumers = 1;  // that are stuck on this queue
  std::string vhost, queue;
  std::string tag;  // empty for basic.get, and for a cancelled consumer
  std::string client, connection;
};

struct OldBacklog {
  QueueId queue_id;
  std::uint64_t waited_ms = 0;  // its oldest ready message
  std::uint64_t ready = 0, consumers = 0;
  std::string vhost, queue;
};

// A query for all queues leaves the texts of the rows empty.
struct OverdueQueues {
  std::vector<StuckConsumer> stuck;
  std::vector<OldBacklog> backlogs;
};

// The number of queues in a vhost that have each problem.
struct OverdueTotals {
  std::string vhost;
  std::uint64_t stuck = 0, backlogs = 0;
};

}  // namespace warren::inspect
