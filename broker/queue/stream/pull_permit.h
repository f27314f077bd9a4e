// PullPermit: the leader's answer to a consumer whose node reads the stream itself, and asks
// whether it may deliver. Plain value. docs/internals/decisions/0011-streams.md.
#pragma once

#include <cstdint>

#include "broker/base/ids.h"

namespace warren::queue {

enum class PermitVerdict : std::uint8_t {
  refused = 0,  // the stream is paused, or the request is obsolete
  standby = 1,  // another consumer is the single active one, or is about to be
  start = 2,    // the consumer must drop the messages that it has asked for, and read from `next`
  deliver = 3,  // it may deliver them
};

struct PullPermit {
  PermitVerdict verdict = PermitVerdict::refused;
  Ordinal next{};  // only with PermitVerdict::start

  bool operator==(const PullPermit&) const = default;
};

}  // namespace warren::queue
