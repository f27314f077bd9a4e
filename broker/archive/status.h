// The archive's status, for operators. Pure values.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

namespace warren::archive {

// Times are in milliseconds since 1970, by the wall clock.
struct Gap {
  std::uint64_t from_ms = 0, to_ms = 0;  // both ends can be restored, but nothing between them
};

struct Status {
  enum class State : std::uint8_t {
    off,
    starting,  // it copies the existing data, and has no new moment yet
    current,
    behind,  // changes have waited for longer than a gap takes
    halted,  // until an operator starts it again
  };

  State state = State::off;
  std::string url;
  std::uint64_t keep_ms = 0, interval_ms = 0;
  std::uint64_t oldest_ms = 0, newest_ms = 0;  // moments that can be restored; 0 if there is none
  // How many milliseconds of changes the loss of the cluster would lose now. In an idle cluster it
  // is less than the newest moment's age. Without a moment, it counts from the archive's start.
  std::uint64_t lag_ms = 0;
  std::string problem;              // the present failure, with advice; empty if there is none
  std::vector<Gap> gaps;            // the newest 32 within the retention, oldest first
  std::uint64_t written_bytes = 0;  // since the archive was started, by all nodes
  std::uint64_t written_objects = 0;
  std::uint64_t copying_groups = 0;  // that cannot be restored until their data has been copied
};

}  // namespace warren::archive
