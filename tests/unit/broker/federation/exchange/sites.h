// The two ends of the link in the tests of this folder.
#pragma once

#include "broker/federation/exchange/upstream_names.h"

namespace warren::federation {

inline UpstreamNames east_to_west() {
  return UpstreamNames::of({"east", "up", "source"}, {"west", "down", "copy"}).value();
}

}  // namespace warren::federation
