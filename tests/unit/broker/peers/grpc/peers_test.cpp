#include "broker/peers/grpc/peers.h"

#include <arpa/inet.h>
#include <gtest/gtest.h>
#include <linux/tcp.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include <chrono>
#include <filesystem>
#include <functional>
#include <future>
#include <string>
#include <thread>

#include "broker/peers/grpc/grpc_version.h"
#include "broker/peers/queries.h"
#include "tests/unit/storage/fixture.h"

namespace warren::peers {
namespace {

using Clock = std::chrono::steady_clock;
constexpr NodeId self{1}, other{2};

struct Node final : Receiver, SnapshotReceiver {
  explicit Node(NodeId id, std::uint64_t cluster = 1, std::string listen_on = "127.0.0.1",
                Badge own = {})
      : host(std::move(listen_on)), badge(std::move(own)) {
    if (cluster != 0) peers->join(cluster, id, *this, *this);
  }
  std::string address() const { return host + ":" + std::to_string(peers->port()); }

  void receive(std::vector<raft::Message> messages) override {
    for (const raft::Message& message : messages)
      for (const raft::Entry& entry : message.entries) {
        EXPECT_EQ(entry.index.value, entries + 1);
        EXPECT_EQ(entry.bytes(), std::string(entry.index.value * 37, 'e'));
        ++entries;
      }
  }
  void receive(NodeId, session::ToHosts) override {}
  void receive(NodeId, session::ToClients) override {}
  void on_peer(NodeId, PeerEvent event) override {
    ++(event == PeerEvent::leaders_up ? ups : losses);
  }
  void take(std::uint64_t, proto::SnapshotPart, std::function<void(bool)>) override {}
  void end(std::uint64_t) override {}

  const std::string host;
  const Badge badge;
  std::atomic<std::uint64_t> entries = 0, ups = 0, losses = 0;
  storage::TempDir dir;
  storage::TestStore store{dir.path()};
  std::unique_ptr<Peers> peers =
      Peers::listen(host + ":0", *store.database, *store.pool, [] { return false; }, badge).value();
};

// Accepts connections and never responds, like the kernel of a host whose process hangs.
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
  int accept() const { return ::accept(socket_, nullptr, nullptr); }

 private:
  int socket_;
  std::string address_;
};

bool within(std::chrono::milliseconds time, const std::function<bool()>& condition) {
  for (const auto end = Clock::now() + time; !condition();) {
    if (Clock::now() > end) return false;
    std::this_thread::sleep_for(std::chrono::milliseconds(10));
  }
  return true;
}
constexpr std::chrono::seconds soon{60};

TEST(Peers, AHostWhereNobodyListensRefuses) {
  Node node(self);
  const std::string nowhere = SilentHost().address();
  node.peers->set_peers({{other, nowhere}});
  EXPECT_TRUE(within(soon, [&] { return node.peers->refused_for(other).has_value(); }));
}

TEST(Peers, AHostThatIsSilentDoesNot) {
  SilentHost host;
  Node node(self);
  node.peers->set_peers({{other, host.address()}});
  EXPECT_FALSE(within(ConnectionWatch::patience * 2,
                      [&] { return node.peers->refused_for(other).has_value(); }));
}

TEST(Peers, ANodeWithoutAClusterRefusesAndIsNeverUp) {
  Node node(self), empty(other, 0);
  node.peers->set_peers({{other, empty.address()}});
  EXPECT_TRUE(within(soon, [&] { return node.peers->refused_for(other) > Milliseconds(300); }));
  EXPECT_EQ(node.ups + node.losses, 0u);
}

TEST(Peers, EntriesComeWholeAndInOrderUntilTheStreamIsLost) {
  Node node(self), follower(other);
  node.peers->set_peers({{other, follower.address()}});
  ASSERT_TRUE(within(soon, [&] { return node.ups == 1; }));
  for (raft::Index index(1); index.value <= 1000; index = index.next()) {
    const auto data = std::make_shared<const std::string>(index.value * 37, 'e');
    node.peers->send(other, {},
                     {{.entries = {{raft::Term(1), index, raft::EntryKind::command, data}}}});
  }
  EXPECT_TRUE(within(soon, [&] { return follower.entries == 1000; }));
  follower.peers->stop();
  EXPECT_TRUE(within(soon, [&] { return node.losses >= 3; }));
}

// The follower announces its level, or else tells it only when it is asked.
void check_that_only_level_5_gets_entries(bool announces) {
  for (const std::uint32_t level : {4u, 5u}) {
    Node node(self, 1, "127.0.0.1", {.min_peer_level = 5});
    Node follower(other, 1, "127.0.0.1", {.level = announces ? level : 0});
    follower.peers->answers().on<Probe>([level](const auto&, const auto& respond) {
      proto::ProbeReply reply;
      reply.set_level(level);
      respond(reply);
    });
    node.peers->set_peers({{other, follower.address()}});
    const auto data = std::make_shared<const std::string>(37, 'e');
    const auto send = [&] {
      node.peers->send(
          other, {{.entries = {{raft::Term(1), raft::Index(1), raft::EntryKind::command, data}}}},
          {});
    };
    if (level == 4) {
      send();
      ASSERT_TRUE(within(soon, [&] { return node.peers->outdated_peer().has_value(); }));
      EXPECT_FALSE(within(Milliseconds(300), [&] {
        send();
        return node.ups + follower.entries > 0;
      }));
      continue;
    }
    ASSERT_TRUE(within(soon, [&] { return node.peers->reachable_nodes().size() == 2; }));
    send();
    EXPECT_TRUE(within(soon, [&] { return follower.entries == 1; }));
    EXPECT_FALSE(node.peers->outdated_peer());
  }
}

TEST(Peers, ANodeThatAnnouncesTooLowALevelGetsNoEntries) {
  check_that_only_level_5_gets_entries(true);
}

TEST(Peers, ANodeThatAnnouncesNoLevelIsAskedBeforeItGetsEntries) {
  check_that_only_level_5_gets_entries(false);
}

TEST(Peers, ANodeWithoutTheSecretIsReportedAndGetsNoStream) {
  Node node(self, 1, "127.0.0.1", {.secret = "0123456789-the-secret", .closed = true});
  Node follower(other);
  follower.peers->answers().on<Probe>([](const auto&, const auto& respond) { respond({}); });
  node.peers->set_peers({{other, follower.address()}});
  EXPECT_TRUE(within(soon, [&] { return node.peers->credentials().guard().is_refused(); }));
  EXPECT_EQ(node.ups, 0u);
}

// Over all TCP sockets of this process.
std::uint64_t sent_data_packets() {
  std::uint64_t packets = 0;
  for (const auto& open : std::filesystem::directory_iterator("/proc/self/fd")) {
    tcp_info info{};
    socklen_t size = sizeof info;
    if (::getsockopt(std::stoi(open.path().filename()), IPPROTO_TCP, TCP_INFO, &info, &size) == 0)
      packets += info.tcpi_data_segs_out;
  }
  return packets;
}

// Shorter than the time until a ping would bring a window update.
constexpr Milliseconds notable_pause{1500};

// Sends each entry when the previous one has arrived. Returns whether any of them paused.
bool send_singly(Node& from, const Node& to, std::uint64_t count) {
  bool paused = false;
  for (raft::Index index(to.entries + 1); count > 0; --count, index = index.next()) {
    const auto data = std::make_shared<const std::string>(index.value * 37, 'e');
    from.peers->send(other, {},
                     {{.entries = {{raft::Term(1), index, raft::EntryKind::command, data}}}});
    const auto began = Clock::now();
    while (to.entries < index.value && Clock::now() < began + soon)
      std::this_thread::sleep_for(std::chrono::microseconds(200));
    EXPECT_EQ(to.entries, index.value);
    if (to.entries != index.value) return true;
    paused |= Clock::now() - began > notable_pause;
  }
  return paused;
}

TEST(Peers, ASmallMessageIsNotAnsweredWithAWindowUpdate) {
  Node node(self), follower(other);
  node.peers->set_peers({{other, follower.address()}});
  ASSERT_TRUE(within(soon, [&] { return node.ups == 1; }));
  const std::uint64_t before = sent_data_packets();
  send_singly(node, follower, 120);
  const std::uint64_t packets = sent_data_packets() - before;
  if (!is_tested_grpc())
    GTEST_SKIP() << "not applicable to an untested gRPC, which sent " << packets << " packets";
  EXPECT_LT(packets, 200u);
}

TEST(Peers, ASenderNeverWaitsForADeferredWindowUpdate) {
  // A busy machine can pause one try. A wait for the window pauses each of them.
  EXPECT_TRUE(within(soon, [] {
    Node node(self), follower(other);
    node.peers->set_peers({{other, follower.address()}});
    return within(soon, [&] { return node.ups == 1; }) &&
           !send_singly(node, follower, 700);  // 9 MB, twice the window
  }));
}

TEST(Peers, AMessageLargerThanTheWindowFollowsASmallOneWithoutAPause) {
  Node node(self), follower(other);
  node.peers->set_peers({{other, follower.address()}});
  ASSERT_TRUE(within(soon, [&] { return node.ups == 1; }));
  raft::Index last;
  const auto send = [&](std::size_t at_least_bytes) {
    raft::Message message;
    for (std::size_t bytes = 0; bytes < at_least_bytes; bytes += last.value * 37) {
      last = last.next();
      message.entries.push_back({raft::Term(1), last, raft::EntryKind::command,
                                 std::make_shared<const std::string>(last.value * 37, 'e')});
    }
    node.peers->send(other, {}, {std::move(message)});
  };
  int pauses = 0;
  for (int pair = 0; pair < 10; ++pair) {
    const auto began = Clock::now();
    send(1);
    send(5u << 20);
    ASSERT_TRUE(within(soon, [&] { return follower.entries == last.value; }));
    if (Clock::now() - began > notable_pause) ++pauses;
  }
  EXPECT_LT(pauses, 7);  // a busy machine pauses a few pairs, and a wait for a ping nearly all
}

TEST(Peers, AQueryEndsAtItsTimeLimit) {
  Node node(self), asked(other);
  std::promise<bool> answered;
  asked.peers->answers().on<Probe>([](const auto&, const auto&) {});
  node.peers->ask<Probe>(asked.address(), {}, Milliseconds(300),
                         [&](const auto& reply) { answered.set_value(reply.has_value()); });
  std::future<bool> answer = answered.get_future();
  ASSERT_EQ(answer.wait_for(soon), std::future_status::ready);
  EXPECT_FALSE(answer.get());
  node.peers->stop();
}

TEST(Peers, AnUnansweredQueryKeepsNoListenerOpen) {
  Node node(self), asked(other);
  std::promise<Respond<Probe>> came;
  std::promise<bool> answered;
  asked.peers->answers().on<Probe>(
      [&](const auto&, const auto& respond) { came.set_value(respond); });
  node.peers->ask<Probe>(asked.address(), {}, std::chrono::hours(1),
                         [&](const auto& reply) { answered.set_value(reply.has_value()); });
  const Respond<Probe> late = came.get_future().get();
  asked.peers->stop();
  late({});
  EXPECT_FALSE(answered.get_future().get());
  node.peers->stop();
}

bool has_ipv6_loopback() {
  sockaddr_in6 where{};
  where.sin6_family = AF_INET6;
  where.sin6_addr = in6addr_loopback;
  const int socket = ::socket(AF_INET6, SOCK_STREAM, 0);
  const bool bound = ::bind(socket, reinterpret_cast<sockaddr*>(&where), sizeof where) == 0;
  ::close(socket);
  return bound;
}

bool answers(Node& node, const Where& whom) {
  std::promise<bool> answered;
  node.peers->ask<Probe>(whom, {}, soon,
                         [&](const auto& reply) { answered.set_value(reply.has_value()); });
  return answered.get_future().get();
}

TEST(Peers, AConnectionThatIsAnsweredAfterItsQueryHasEndedIsClosed) {
  SilentHost host;
  const std::string nowhere = SilentHost().address();
  Node node(self);
  std::promise<void> ended;
  node.peers->ask<Probe>(host.address(), {}, Milliseconds(1000),
                         [&](const auto&) { ended.set_value(); });
  const int connection = host.accept();
  ended.get_future().wait();
  EXPECT_FALSE(answers(node, nowhere));
  const std::string settings_frame("\0\0\0\4\0\0\0\0\0", 9);
  ::send(connection, settings_frame.data(), settings_frame.size(), MSG_NOSIGNAL);
  EXPECT_TRUE(within(soon, [&] {
    EXPECT_FALSE(answers(node, nowhere));
    std::string bytes(4096, '\0');
    const ssize_t count = ::recv(connection, bytes.data(), bytes.size(), MSG_DONTWAIT);
    return count == 0 || (count < 0 && errno == ECONNRESET);
  }));
  ::close(connection);
}

void expect_reached(const std::string& listen_on, const std::string& host) {
  Node node(self, 1, listen_on), asked(other, 1, listen_on);
  asked.peers->answers().on<Probe>([](const auto&, const auto& respond) { respond({}); });
  const std::string address = host + ":" + std::to_string(asked.peers->port());
  node.peers->set_peers({{other, address}});
  EXPECT_TRUE(answers(node, other));
  EXPECT_TRUE(answers(node, address));
  EXPECT_TRUE(within(soon, [&] { return node.ups == 1; }));
}

TEST(Peers, ANodeIsReachedByItsName) {
  expect_reached("127.0.0.1", "localhost");
}

TEST(Peers, ANodeIsReachedOverIpv6) {
  if (!has_ipv6_loopback()) GTEST_SKIP() << "this machine has no ::1";
  expect_reached("[::1]", "[::1]");
}

TEST(Peers, ANodeThatCallsIsSoughtWhereItCallsFrom) {
  EXPECT_EQ(address_of_caller("ipv4:10.0.0.7:41234", "warren-2.warren:25672"),
            "ipv4:10.0.0.7:25672");
  EXPECT_EQ(address_of_caller("ipv6:%5Bfd00::7%5D:41234", "[fd00::2]:25672"),
            "ipv6:%5Bfd00::7%5D:25672");
}

}  // namespace
}  // namespace warren::peers
