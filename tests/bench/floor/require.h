// Ends the process if a call has failed.
#pragma once

#include <cstdio>
#include <cstdlib>

namespace warren::bench {

inline void require(bool succeeded, const char* call) {
  if (succeeded) return;
  std::perror(call);
  std::_Exit(1);
}

}  // namespace warren::bench
