// PortAcceptor: accepts connections on the cluster port, and tells TLS from plain HTTP/2 by their
// first byte, because a gRPC listener serves only one of the two. It then passes the socket on, so
// no data flows through it. Owned by Server; has its own thread.
#pragma once

#include <chrono>
#include <deque>
#include <functional>
#include <memory>
#include <string>
#include <thread>
#include <vector>

namespace warren::peers {

class PortAcceptor {
 public:
  // Returns true if it has taken over the socket, which is otherwise closed.
  using Take = std::function<bool(int socket, bool is_tls)>;

  // `address` is host:port. Returns null if it cannot listen there.
  static std::unique_ptr<PortAcceptor> listen(const std::string& address, Take take);
  // Closes the port. `take` is not called afterwards.
  ~PortAcceptor();

  int port() const;

 private:
  using Clock = std::chrono::steady_clock;
  struct Silent {
    int socket;
    Clock::time_point deadline;
  };

  PortAcceptor(std::vector<int> listeners, Take take);
  void run();
  void accept_from(int listener);
  // Returns false if the connection must keep waiting for its first byte.
  bool dispatch(const Silent& connection);
  void log_refusal(int socket);

  const std::vector<int> listeners_;
  const Take take_;
  std::deque<Silent> silent_;  // oldest first
  Clock::time_point next_log_at_{};
  std::thread thread_;
};

}  // namespace warren::peers
