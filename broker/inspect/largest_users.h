// Adds to a problem of disk space or memory what uses the most, and a command that frees some for
// each type of user. Pure: any thread.
#pragma once

#include <cstdint>
#include <span>

#include "broker/inspect/listings.h"
#include "broker/inspect/problems.h"

namespace warren::inspect {

struct LargeUser {
  // A compacted topic is one whose cleanup.policy lacks "delete".
  enum class Type : std::uint8_t { queue, stream, topic, compacted_topic };

  Type type = Type::queue;
  Queue row;                  // of a topic: the sums of its partitions
  std::int64_t priority = 0;  // that a new operator policy needs to apply to it
};

enum class Shortage : std::uint8_t { disk, memory };

// `users` has the largest first. Those that are empty, or are not on the problem's node, are left
// out.
void name_largest_users(Problem& problem, Shortage shortage, std::span<const LargeUser> users);
// Names the connection of the problem's node that has the most unsent bytes, if they are notable.
void name_slowest_reader(Problem& problem, std::span<const Connection> connections);

}  // namespace warren::inspect
