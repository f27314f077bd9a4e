// The results of a failover test and its verdict. No I/O; usable on any thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "broker/failover_test/verdict/ledger.h"
#include "broker/failover_test/verdict/pause_meter.h"
#include "broker/failover_test/verdict/timeline.h"

namespace warren::failover_test {

// One fault, or the whole of a test that only watches.
struct Round {
  std::optional<std::size_t> node;        // the faulty one
  std::optional<std::size_t> queues_led;  // by that node before the fault; known with the HTTP API
  Time began{0}, healed{0};
  Counts counts;
  Pauses pauses;
  std::uint64_t other_disconnects = 0;  // connections lost by clients of the other nodes
  Time own_delay{0};                    // the longest time for which this process did not run
  bool is_undisturbed = false;  // no client lost its connection, or waited for half the fault
};

// Why a test ended early.
struct Abort {
  enum class Cause : std::uint8_t { unreachable, command_failed, timed_out, interrupted };
  Cause cause = Cause::timed_out;
  std::string text;
};

struct Measurements {
  std::string mode;  // "watch", "fault" or "drain"
  std::vector<std::string> nodes;
  std::vector<Round> rounds;
  Timeline timeline;
  std::optional<Abort> abort;
  std::vector<std::string> leftover_queues;  // those that could not be deleted
};

struct Verdict {
  enum class Outcome : std::uint8_t { passed, failed, incomplete };
  Outcome outcome = Outcome::incomplete;
  std::vector<std::string> problems;  // empty only if it has passed
  std::vector<std::string> warnings;
  Counts counts;
  Pause longest, median;
  Pause longest_reconnecting, median_reconnecting;
};

// `max_pause` limits the longest pause of any round, without the reconnecting clients.
Verdict judge(const Measurements& measurements, std::optional<Time> max_pause);

}  // namespace warren::failover_test
