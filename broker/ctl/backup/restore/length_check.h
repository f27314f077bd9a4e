// Finds the restored messages that a length limit has dropped. The queue confirms them all, and
// drops its oldest afterwards. Blocking: any thread.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "broker/ctl/backup/files.h"

namespace warren::ctl::backup {

struct QueueLoad {
  std::uint64_t messages = 0, bytes = 0;
};
using QueueLoads = std::map<std::pair<std::string, std::string>, QueueLoad>;  // by vhost and name

// The most that a queue keeps before it drops its oldest messages. Empty if it has no length limit,
// or rejects publishes instead. `queue` is its row in the HTTP API.
std::optional<QueueLoad> dropping_limit(const boost::json::value& queue);

struct Overflow {
  std::uint64_t missing = 0;  // messages
  std::string text;           // names the queue and its limit
};
// Waits until the queues to which more was `written` than they keep have dropped the excess.
Checked<std::vector<Overflow>> find_overflows(const Options& options, const QueueLoads& written);

}  // namespace warren::ctl::backup
