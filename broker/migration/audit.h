// Checks whether all messages of a queue have been migrated. A message count of zero is not proof:
// RabbitMQ also reports it for a quorum queue without a leader, and it excludes unacknowledged
// messages. Calls block.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "broker/migration/checkpoint.h"
#include "broker/migration/loss_check.h"

namespace warren::migration {

struct Discrepancy {
  std::string reason;
  bool is_final = false;  // checking again cannot resolve it
};
using Discrepancies = std::map<QueueName, Discrepancy>;

// A lower bound for the number of offsets that a stream did not deliver. `length` is the source's
// count from before the copy. `first` is the first offset that it delivers, if any.
std::uint64_t undelivered_offsets(std::uint64_t length, std::optional<std::uint64_t> first,
                                  const StreamPosition& position);

// Sets Queue::listed_messages.
Outcome<> add_listed_messages(const Api& source, const std::string& vhost,
                              std::vector<Queue>& queues);

}  // namespace warren::migration
