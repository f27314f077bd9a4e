// Helpers for tests of code that accepts connections. All waits are bounded.
#pragma once

#include <arpa/inet.h>
#include <netinet/in.h>
#include <poll.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include <chrono>
#include <cstdint>
#include <future>
#include <string>
#include <string_view>
#include <thread>
#include <utility>

#include "broker/runtime/reactor.h"

namespace warren::tests {

// The client's end of a connection to this machine. Its calls block.
class PeerSocket {
 public:
  explicit PeerSocket(int descriptor) : descriptor_(descriptor) {}
  PeerSocket(PeerSocket&& other) noexcept : descriptor_(std::exchange(other.descriptor_, -1)) {}
  ~PeerSocket() { close(); }

  static PeerSocket to_port(std::uint16_t port) {
    sockaddr_in to{};
    to.sin_family = AF_INET;
    to.sin_port = htons(port);
    to.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    return connected(AF_INET, to);
  }
  static PeerSocket to_path(const std::string& path) {
    sockaddr_un to{};
    to.sun_family = AF_UNIX;
    path.copy(to.sun_path, sizeof to.sun_path - 1);
    return connected(AF_UNIX, to);
  }

  bool is_connected() const { return descriptor_ >= 0; }
  void send(std::string_view bytes) const {
    ::send(descriptor_, bytes.data(), bytes.size(), MSG_NOSIGNAL);
  }
  // The next bytes; "<closed>" at the end of the stream; "<timeout>" if nothing arrives.
  std::string receive() const {
    pollfd readable{descriptor_, POLLIN, 0};
    if (::poll(&readable, 1, 10'000) <= 0) return "<timeout>";
    char bytes[4096];
    const ssize_t count = ::recv(descriptor_, bytes, sizeof bytes, 0);
    return count > 0 ? std::string(bytes, static_cast<std::size_t>(count)) : "<closed>";
  }
  // On a Unix socket, the other end's writes then fail.
  void stop_receiving() const { ::shutdown(descriptor_, SHUT_RD); }
  void close() {
    if (descriptor_ >= 0) ::close(std::exchange(descriptor_, -1));
  }

 private:
  template <typename Address>
  static PeerSocket connected(int family, const Address& to) {
    PeerSocket peer(::socket(family, SOCK_STREAM, 0));
    if (::connect(peer.descriptor_, reinterpret_cast<const sockaddr*>(&to), sizeof to) != 0)
      peer.close();
    return peer;
  }

  int descriptor_;
};

// Runs the function on the reactor, and returns its result.
template <typename Function>
auto run_on(runtime::Reactor& reactor, Function function) {
  std::packaged_task<decltype(function())()> task(std::move(function));
  auto result = task.get_future();
  reactor.post(std::move(task));
  return result.get();
}

// False if the condition does not hold within ten seconds.
template <typename Condition>
bool eventually(Condition condition) {
  const auto deadline = std::chrono::steady_clock::now() + std::chrono::seconds(10);
  while (!condition()) {
    if (std::chrono::steady_clock::now() > deadline) return false;
    std::this_thread::yield();
  }
  return true;
}

}  // namespace warren::tests
