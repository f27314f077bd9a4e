// The name of an archive's state in the HTTP API and in the metrics. Pure.
#pragma once

#include <array>
#include <string_view>
#include <utility>

#include "broker/archive/status.h"

namespace warren::archive {

constexpr std::string_view name_of(Status::State state) {
  constexpr std::array names{"off", "starting", "current", "behind", "halted"};
  return names[std::to_underlying(state)];
}

}  // namespace warren::archive
