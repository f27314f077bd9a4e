// Finds the current problems of a cluster in its listings, and says what to do about each. Pure:
// any thread.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "broker/inspect/cluster_rows.h"
#include "broker/inspect/listings.h"

namespace warren::inspect {

struct Problem {
  enum class Severity : std::uint8_t { critical, warning };

  Severity severity = Severity::warning;
  std::string kind;                               // a stable name for tools, such as "node_down"
  std::string summary, action;                    // full sentences
  std::string node = {}, vhost = {}, queue = {};  // what it concerns; may be empty
};

struct FailedShovel {
  std::string vhost, name, reason;
};

// Any of these may be incomplete or empty.
struct Observations {
  std::string unhealthy_reason;  // of the observing node
  std::vector<Node> nodes;
  std::vector<NodeAlarm> alarms;
  std::vector<Group> groups;
  std::vector<Queue> queues;  // no streams
  std::vector<FailedShovel> shovels;
};

// Critical problems come first.
std::vector<Problem> find_problems(const Observations& observed);

}  // namespace warren::inspect
