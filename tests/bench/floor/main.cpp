// A minimal replicated broker for `compare --floor`. It shows what a machine needs for a workload
// when only the sockets, gRPC, RocksDB's memtable and the syncs remain. It confirms a message when
// two of three processes have synced it, but cannot recover from any failure. It listens on
// loopback, and prints a line when it does.
#include <absl/synchronization/mutex.h>

#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <string>
#include <vector>

#include "tests/bench/floor/follower.h"
#include "tests/bench/floor/leader.h"

namespace {

std::string loopback(const std::string& port) {
  return "127.0.0.1:" + port;
}

template <typename Role>
[[noreturn]] void announce_and_run(Role&& role) {
  warren::bench::require(std::puts("listening") >= 0 && std::fflush(stdout) == 0, "print");
  std::forward<Role>(role).run();
}

}  // namespace

int main(int argc, char** argv) {
  absl::SetMutexDeadlockDetectionMode(absl::OnDeadlockCycle::kIgnore);  // as in the server
  const std::vector<std::string> arguments(argv + 1, argv + argc);
  if (arguments.size() == 2 && arguments[0] == "follower")
    announce_and_run(warren::bench::Follower(loopback(arguments[1])));
  if (arguments.size() == 4 && arguments[0] == "leader") {
    const auto port = static_cast<std::uint16_t>(std::strtoul(arguments[1].c_str(), nullptr, 10));
    announce_and_run(warren::bench::Leader(port, {loopback(arguments[2]), loopback(arguments[3])}));
  }
  std::fputs(
      "usage: bench_floor follower PORT\n"
      "       bench_floor leader AMQP_PORT FOLLOWER_PORT FOLLOWER_PORT\n",
      stderr);
  return 64;
}
