// Measures the least that any broker with three replicas needs on this machine: threads that only
// pass bytes over loopback TCP, write them and sync. There is no protocol and no consumer.
// The files are created in the current directory.
#include <fcntl.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <cstdio>
#include <cstdlib>
#include <ctime>
#include <string>
#include <thread>
#include <vector>

namespace {

using Clock = std::chrono::steady_clock;
using Milliseconds = std::chrono::duration<double, std::milli>;

struct Workload {
  const char* title;
  std::size_t bytes;
  int interval_us;  // 0: the next request follows the reply
  bool syncs = true;
};

void require(bool succeeded, const char* call) {
  if (succeeded) return;
  std::perror(call);
  std::_Exit(1);
}

// Both ends of a TCP connection.
struct Connection {
  Connection() {
    const int listener = ::socket(AF_INET, SOCK_STREAM, 0), on = 1;
    sockaddr_in loopback{AF_INET, 0, {htonl(INADDR_LOOPBACK)}};
    auto* address = reinterpret_cast<sockaddr*>(&loopback);
    socklen_t size = sizeof loopback;
    require(::bind(listener, address, size) == 0 && ::listen(listener, 1) == 0, "listen");
    require(::getsockname(listener, address, &size) == 0 && ::connect(client, address, size) == 0,
            "connect");
    server = ::accept(listener, nullptr, nullptr);
    ::close(listener);
    for (const int end : {client, server})
      require(::setsockopt(end, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on) == 0, "setsockopt");
  }
  ~Connection() {
    ::close(client);
    ::close(server);
  }
  int client = ::socket(AF_INET, SOCK_STREAM, 0), server = -1;
};

void send_all(int socket, const std::string& bytes) {
  require(::write(socket, bytes.data(), bytes.size()) == std::ssize(bytes), "write");
}

bool receive_all(int socket, std::string& bytes) {
  return ::recv(socket, bytes.data(), bytes.size(), MSG_WAITALL) == std::ssize(bytes);
}

// Overwrites one file again and again, which is the cheapest way to sync.
class Log {
 public:
  Log() { append(std::string(file_bytes, '\0'), 4096); }
  ~Log() { ::close(file_); }

  void append(const std::string& bytes, std::size_t piece) {
    for (std::size_t at = 0; at < bytes.size(); at += piece, offset_ += piece)
      require(::pwrite(file_, &bytes[at], piece, static_cast<off_t>(offset_ % file_bytes)) > 0,
              "pwrite");
    require(::fdatasync(file_) == 0, "fdatasync");
  }

 private:
  static constexpr std::size_t file_bytes = 16u << 20;
  const int file_ = ::open(".", O_TMPFILE | O_WRONLY, 0600);
  std::size_t offset_ = 0;
};

void follow(const Workload& workload, Log& log, int leader) {
  for (std::string entry(workload.bytes, '\0'); receive_all(leader, entry);) {
    if (workload.syncs) log.append(entry, entry.size());
    send_all(leader, "+");
  }
}

// Replies once the entry is on its own disk and on one follower's.
void lead(const Workload& workload, Log& log, int client, std::array<pollfd, 2> followers) {
  std::array<ssize_t, 2> acknowledged{};
  std::string entry(workload.bytes, '\0');
  for (ssize_t index = 1; receive_all(client, entry); ++index) {
    for (const pollfd& follower : followers)
      send_all(follower.fd, entry);
    if (workload.syncs) log.append(entry, entry.size());
    while (std::ranges::max(acknowledged) < index) {
      require(::poll(followers.data(), followers.size(), -1) > 0, "poll");
      for (std::size_t i = 0; i < followers.size(); ++i)
        if (followers[i].revents != 0)
          acknowledged[i] += ::read(followers[i].fd, entry.data(), entry.size());
    }
    send_all(client, "+");
  }
  for (const pollfd& follower : followers)
    ::shutdown(follower.fd, SHUT_WR);
}

// Of all threads except the caller's.
double others_cpu_us() {
  const auto read = [](clockid_t clock) {
    timespec time{};
    ::clock_gettime(clock, &time);
    return static_cast<double>(time.tv_sec) * 1e6 + static_cast<double>(time.tv_nsec) / 1e3;
  };
  return read(CLOCK_PROCESS_CPUTIME_ID) - read(CLOCK_THREAD_CPUTIME_ID);
}

void measure(const Workload& workload) {
  constexpr std::chrono::seconds duration{3};
  std::array<Log, 3> logs;
  const Connection leader, first, second;
  const std::array threads{std::jthread([&] {
                             lead(workload, logs[0], leader.server,
                                  {{{first.client, POLLIN}, {second.client, POLLIN}}});
                           }),
                           std::jthread([&] { follow(workload, logs[1], first.server); }),
                           std::jthread([&] { follow(workload, logs[2], second.server); })};
  const std::string request(workload.bytes, 'x');
  std::string reply(1, '\0');
  std::vector<double> latencies;
  const double cpu_before = others_cpu_us();
  for (auto due = Clock::now(), end = due + duration; Clock::now() < end;) {
    std::this_thread::sleep_until(due += std::chrono::microseconds(workload.interval_us));
    const auto sent = Clock::now();
    send_all(leader.client, request);
    require(receive_all(leader.client, reply), "recv");
    latencies.push_back(Milliseconds(Clock::now() - sent).count());
  }
  std::ranges::sort(latencies);
  const auto count = static_cast<double>(latencies.size());
  std::printf("| %s | %.0f | %.0f | %.3f | %.3f |\n", workload.title, count / duration.count(),
              (others_cpu_us() - cpu_before) / count, latencies[latencies.size() / 2],
              latencies[latencies.size() * 99 / 100]);
  ::shutdown(leader.client, SHUT_WR);
}

}  // namespace

int main() {
  std::puts("| Floor | Per second | CPU per request, µs | Latency p50, ms | Latency p99, ms |");
  std::puts("| --- | --- | --- | --- | --- |");
  for (const Workload& workload : {Workload{"Heartbeats, without a sync", 64, 100'000, false},
                                   {"1 KiB, one at a time, without a sync", 1024, 0, false},
                                   {"1 KiB, 100 per second", 1024, 10'000},
                                   {"1 KiB, 1,000 per second", 1024, 1000},
                                   {"1 KiB, one at a time", 1024, 0},
                                   {"Batches of 1 MiB", 1u << 20, 0}})
    measure(workload);
}
