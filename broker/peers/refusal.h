// Refusal: did a node's host say that no member of the cluster listens there, so that the process
// that did is surely gone? A host that only keeps silent may have it still. Pure: any thread.
#pragma once

#include <cerrno>
#include <cstring>
#include <string>

namespace warren::peers {

// What a node says at its door (credentials.cpp) before it is a member again. Released nodes say it
// too.
inline constexpr char not_joined[] = "this node has not joined a cluster yet";

// `text`: of the status that a stream to the node ended with. gRPC has the system's error only
// there.
inline bool is_refusal(const std::string& text) {
  return text.find(std::strerror(ECONNREFUSED)) != text.npos || text.find(not_joined) != text.npos;
}

}  // namespace warren::peers
