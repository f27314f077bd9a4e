// Fencing: a group refuses what a replaced client connection has sent, however late it arrives.
// Pure values: any thread.
#pragma once

#include <compare>
#include <cstdint>

#include "broker/base/ids.h"

namespace warren::queue {

// Orders the successive owners of something, such as a client's session. Each group counts its own:
// see Machine::next_fencing_epoch(). 0: none.
using FencingEpoch = Strong<struct FencingEpochTag, std::uint64_t>;

// Unique among the connections of one node's incarnation. 0: none.
using FencingToken = Strong<struct FencingTokenTag, std::uint64_t>;

struct ConnectionId {
  SessionId session;
  FencingToken token;
  auto operator<=>(const ConnectionId&) const = default;
};

}  // namespace warren::queue
