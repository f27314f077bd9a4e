// Estimates the least that three replicas need here for one request at a time: processes that only
// pass bytes to each other, write them and sync. There is no protocol and no consumer. Each
// workload runs with plain sockets and files, and then with gRPC and RocksDB. The files are created
// in the current directory.
#include <absl/synchronization/mutex.h>
#include <sys/prctl.h>
#include <sys/wait.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <csignal>
#include <cstdio>
#include <ctime>
#include <functional>
#include <string>
#include <thread>
#include <vector>

#include "tests/bench/floor/grpc_transport.h"
#include "tests/bench/floor/logs.h"
#include "tests/bench/floor/tcp_transport.h"

namespace {

using namespace warren::bench;
using Clock = std::chrono::steady_clock;
using Milliseconds = std::chrono::duration<double, std::milli>;

struct Workload {
  const char* title;
  std::size_t bytes;
  int interval_us;  // 0: the next request follows the reply
  bool syncs = true;
};

struct Figures {
  double rate, cpu_us, p50_ms, p99_ms;
};

// A child process that runs until this object is destroyed.
class Process {
 public:
  explicit Process(const std::function<void()>& run) : pid_(::fork()) {
    require(pid_ >= 0, "fork");
    if (pid_ > 0) return;
    ::prctl(PR_SET_PDEATHSIG, SIGKILL);
    run();
    std::_Exit(0);
  }
  ~Process() {
    ::kill(pid_, SIGKILL);
    int status = 0;
    ::waitpid(pid_, &status, 0);
    require(WIFSIGNALED(status) && WTERMSIG(status) == SIGKILL, "a replica has failed");
  }

  [[nodiscard]] double cpu_us() const {
    clockid_t clock{};
    timespec time{};
    require(::clock_getcpuclockid(pid_, &clock) == 0 && ::clock_gettime(clock, &time) == 0,
            "clock_gettime");
    return static_cast<double>(time.tv_sec) * 1e6 + static_cast<double>(time.tv_nsec) / 1e3;
  }

 private:
  pid_t pid_;
};

template <class Follower, class Log>
void follow(const Workload& workload, int leader) {
  Log log;
  Follower transport(leader);
  for (std::string entry(workload.bytes, 'x');;) {
    transport.receive(entry);
    if (workload.syncs) log.append(entry);
    transport.acknowledge();
  }
}

// Replies once the entry is on its own disk and on one follower's.
template <class Leader, class Log>
void lead(const Workload& workload, int client, int first, int second) {
  Log log;
  Leader transport(first, second);
  for (std::string entry(workload.bytes, 'x');;) {
    receive_all(client, entry);
    transport.send(entry);
    if (workload.syncs) log.append(entry);
    transport.await_one_follower();
    send_all(client, "+");
  }
}

// Returns the sorted latencies.
std::vector<double> send_requests(const Workload& workload, int leader, Clock::duration duration) {
  const std::string request(workload.bytes, 'x');
  std::string reply(1, '\0');
  std::vector<double> latencies;
  for (auto due = Clock::now(), end = due + duration; Clock::now() < end;) {
    std::this_thread::sleep_until(due += std::chrono::microseconds(workload.interval_us));
    const auto sent = Clock::now();
    send_all(leader, request);
    receive_all(leader, reply);
    latencies.push_back(Milliseconds(Clock::now() - sent).count());
  }
  std::ranges::sort(latencies);
  return latencies;
}

template <class Leader, class Follower, class Log>
Figures measure(const Workload& workload) {
  constexpr std::chrono::seconds warm_up{1}, duration{3};
  const Connection leader, first, second;
  // Every process has a copy of every socket, so a replica's failure closes no connection.
  const timeval timeout{.tv_sec = 10};
  for (const int option : {SO_RCVTIMEO, SO_SNDTIMEO})
    require(::setsockopt(leader.client, SOL_SOCKET, option, &timeout, sizeof timeout) == 0,
            "setsockopt");
  const std::array replicas{
      Process([&] { follow<Follower, Log>(workload, first.server); }),
      Process([&] { follow<Follower, Log>(workload, second.server); }),
      Process([&] { lead<Leader, Log>(workload, leader.server, first.client, second.client); })};
  const auto cpu_us = [&] {
    return replicas[0].cpu_us() + replicas[1].cpu_us() + replicas[2].cpu_us();
  };
  send_requests(workload, leader.client, warm_up);
  const double cpu_before = cpu_us();
  const std::vector<double> latencies = send_requests(workload, leader.client, duration);
  const auto count = static_cast<double>(latencies.size());
  return {count / duration.count(), (cpu_us() - cpu_before) / count,
          latencies[latencies.size() / 2], latencies[latencies.size() * 99 / 100]};
}

}  // namespace

int main() {
  absl::SetMutexDeadlockDetectionMode(absl::OnDeadlockCycle::kIgnore);  // as in the server
  std::puts(
      "| Plain / with gRPC and RocksDB | Per second | CPU per request, µs | Latency p50, ms "
      "| Latency p99, ms |");
  std::puts("| --- | --- | --- | --- | --- |");
  for (const Workload& workload : {Workload{"Heartbeats, without a sync", 64, 100'000, false},
                                   {"1 KiB, one at a time, without a sync", 1024, 0, false},
                                   {"1 KiB, 100 per second", 1024, 10'000},
                                   {"1 KiB, 1,000 per second", 1024, 1000},
                                   {"1 KiB, one at a time", 1024, 0},
                                   {"Batches of 1 MiB", 1u << 20, 0}}) {
    const Figures plain = measure<TcpLeader, TcpFollower, FileLog>(workload);
    const Figures libraries = measure<GrpcLeader, GrpcFollower, RocksDbLog>(workload);
    std::printf("| %s | %.0f / %.0f | %.0f / %.0f | %.2f / %.2f | %.2f / %.2f |\n", workload.title,
                plain.rate, libraries.rate, plain.cpu_us, libraries.cpu_us, plain.p50_ms,
                libraries.p50_ms, plain.p99_ms, libraries.p99_ms);
  }
}
