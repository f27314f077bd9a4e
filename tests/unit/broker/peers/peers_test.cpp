#include "broker/peers/peers.h"

#include <arpa/inet.h>
#include <gtest/gtest.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include <chrono>
#include <functional>
#include <string>
#include <thread>

#include "broker/peers/connection_watch.h"

namespace warren::cluster {
namespace {

using Clock = std::chrono::steady_clock;
constexpr NodeId self{1}, other{2};

class NoEvents : public PeerEvents {
 public:
  void on_peer_reset(NodeId) override {}
  void on_session_up(NodeId) override {}
  void on_session_reset(NodeId) override {}
  void on_session_frames(NodeId, proto::SessionFrames) override {}
};

// Takes connections and never says a word, as the kernel of a host whose process hangs.
class SilentHost {
 public:
  SilentHost() : socket_(::socket(AF_INET, SOCK_STREAM, 0)) {
    sockaddr_in where{};
    where.sin_family = AF_INET;
    where.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    socklen_t size = sizeof where;
    auto* address = reinterpret_cast<sockaddr*>(&where);
    EXPECT_EQ(::bind(socket_, address, size), 0);
    EXPECT_EQ(::listen(socket_, 100), 0);
    EXPECT_EQ(::getsockname(socket_, address, &size), 0);
    address_ = "127.0.0.1:" + std::to_string(ntohs(where.sin_port));
  }
  ~SilentHost() { ::close(socket_); }
  const std::string& address() const { return address_; }

 private:
  int socket_;
  std::string address_;
};

// Keeps the peers going until then, or for so long.
bool within(Peers& peers, std::chrono::milliseconds time, const std::function<bool()>& condition) {
  for (const auto end = Clock::now() + time; Clock::now() < end;) {
    peers.maintain(Clock::now());
    if (condition()) return true;
    std::this_thread::sleep_for(std::chrono::milliseconds(10));
  }
  return false;
}

TEST(Peers, AHostWhereNobodyListensRefuses) {
  NoEvents events;
  Peers peers(events, 1, self);
  peers.set_peers({{other, SilentHost().address()}});
  EXPECT_TRUE(within(peers, std::chrono::seconds(10),
                     [&] { return peers.refused_since(other).has_value(); }));
}

TEST(Peers, AHostThatIsSilentDoesNot) {
  NoEvents events;
  SilentHost host;
  Peers peers(events, 1, self);
  peers.set_peers({{other, host.address()}});
  EXPECT_FALSE(within(peers, ConnectionWatch::patience * 2,
                      [&] { return peers.refused_since(other).has_value(); }));
}

TEST(Peers, ANodeThatCallsIsSoughtWhereItCallsFrom) {
  EXPECT_EQ(address_of_caller("ipv4:10.0.0.7:41234", "warren-2.warren:25672"),
            "ipv4:10.0.0.7:25672");
  EXPECT_EQ(address_of_caller("ipv6:%5Bfd00::7%5D:41234", "[fd00::2]:25672"),
            "ipv6:%5Bfd00::7%5D:25672");
}

}  // namespace
}  // namespace warren::cluster
