// Ends the process if a step has failed.
#pragma once

#include <cerrno>
#include <cstdio>
#include <cstdlib>

namespace warren::bench {

inline void require(bool succeeded, const char* step) {
  if (succeeded) return;
  std::fprintf(stderr, "bench_floor: could not %s (last errno: %d)\n", step, errno);
  std::_Exit(1);
}

}  // namespace warren::bench
