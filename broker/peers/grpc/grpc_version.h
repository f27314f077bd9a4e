// Whether the gRPC library that is loaded is the version that Warren is tested with. Only then does
// Warren use gRPC's internals, in WindowUpdates and Poller::begin_here. Any thread. Decision 0032.
#pragma once

#include <string_view>

namespace warren::peers {

// `version` is "MAJOR.MINOR.PATCH", perhaps with a suffix.
bool is_tested_grpc(std::string_view version);
bool is_tested_grpc();

void warn_if_grpc_is_untested();

}  // namespace warren::peers
