// Replication over plain loopback sockets.
#pragma once

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <string>

#include "tests/bench/floor/require.h"

namespace warren::bench {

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

inline void send_all(int socket, const std::string& bytes) {
  require(::write(socket, bytes.data(), bytes.size()) == std::ssize(bytes), "write");
}

inline void receive_all(int socket, std::string& bytes) {
  require(::recv(socket, bytes.data(), bytes.size(), MSG_WAITALL) == std::ssize(bytes), "recv");
}

class TcpFollower {
 public:
  explicit TcpFollower(int leader) : leader_(leader) {}
  void receive(std::string& entry) const { receive_all(leader_, entry); }
  void acknowledge() const { send_all(leader_, "+"); }

 private:
  int leader_;
};

class TcpLeader {
 public:
  TcpLeader(int first, int second) : followers_{{{first, POLLIN}, {second, POLLIN}}} {}

  void send(const std::string& entry) {
    ++sent_;
    for (const pollfd& follower : followers_)
      send_all(follower.fd, entry);
  }

  void await_one_follower() {
    std::array<char, 256> replies{};
    while (std::ranges::max(acknowledged_) < sent_) {
      require(::poll(followers_.data(), followers_.size(), -1) > 0, "poll");
      for (std::size_t i = 0; i < followers_.size(); ++i)
        if (followers_[i].revents != 0)
          acknowledged_[i] += ::read(followers_[i].fd, replies.data(), replies.size());
    }
  }

 private:
  std::array<pollfd, 2> followers_;
  std::array<ssize_t, 2> acknowledged_{};
  ssize_t sent_ = 0;
};

}  // namespace warren::bench
