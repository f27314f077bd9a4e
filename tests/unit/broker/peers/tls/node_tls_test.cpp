// A real node refuses to start with these certificates, so the checks of its peers are tested here.
#include "broker/peers/tls/node_tls.h"

#include <gtest/gtest.h>

#include <fstream>
#include <future>
#include <set>
#include <sstream>

#include "broker/peers/grpc/peers.h"
#include "broker/peers/queries.h"
#include "broker/tls/authority.h"
#include "tests/unit/storage/fixture.h"

namespace warren::peers {
namespace {

// All from one CA.
tls::Material material_for(tls::Purpose purpose, const std::string& host) {
  static const tls::PemPair authority = tls::create_authority("test", 1).value();
  const tls::PemPair pair = tls::issue_certificate(authority, {purpose, host, {host}, 1}).value();
  return {
      .chain_pem = pair.certificate, .key_pem = pair.key, .authorities_pem = authority.certificate};
}

struct TlsEnd {
  explicit TlsEnd(tls::Purpose purpose = tls::Purpose::node, const std::string& host = "127.0.0.1",
                  const std::string& own_secret = "", int port = 0) {
    node_tls->set_material(material_for(purpose, host));
    peers = Peers::listen("127.0.0.1:" + std::to_string(port), *store.database, *store.pool,
                          [] { return false; }, {"127.0.0.1:1", own_secret, false, node_tls})
                .value();
    peers->answers().on<Register>([](const auto&, const auto& respond) { respond({}); });
  }
  bool registers_at(const TlsEnd& other) const {
    const auto told = std::make_shared<std::promise<bool>>();
    peers->ask<Register>("127.0.0.1:" + std::to_string(other.peers->port()), {}, Milliseconds(5000),
                         [told](const auto& reply) { told->set_value(reply.has_value()); });
    return told->get_future().get();
  }

  storage::TempDir dir;
  storage::TestStore store{dir.path()};
  std::shared_ptr<NodeTls> node_tls = std::make_shared<NodeTls>(TlsMode::only);
  std::unique_ptr<Peers> peers;
};

// The other ends of the connections with this port, including those that were closed recently.
std::set<int> ports_connected_to(int port) {
  const auto port_in = [](const std::string& end) {
    return std::stoi(end.substr(end.find(':') + 1), nullptr, 16);
  };
  std::set<int> ports;
  for (const char* path : {"/proc/net/tcp", "/proc/net/tcp6"}) {
    std::ifstream table(path);
    std::string line, number, local, remote;
    for (std::getline(table, line); std::getline(table, line);) {
      std::istringstream(line) >> number >> local >> remote;
      if (port_in(local) == port && port_in(remote) != 0) ports.insert(port_in(remote));
      if (port_in(remote) == port) ports.insert(port_in(local));
    }
  }
  return ports;
}

TEST(NodeTls, RepeatedQueriesShareAConnection) {
  const TlsEnd member, newcomer;
  const std::size_t earlier = ports_connected_to(member.peers->port()).size();
  for (int query = 0; query < 20; ++query)
    ASSERT_TRUE(newcomer.registers_at(member));
  // A pause of the machine may outlast an idle channel.
  EXPECT_LE(ports_connected_to(member.peers->port()).size(), earlier + 3);
}

TEST(NodeTls, AQueryReachesANodeThatHasRestartedSinceTheLastOne) {
  const TlsEnd newcomer;
  auto member = std::make_unique<TlsEnd>();
  const int port = member->peers->port();
  ASSERT_TRUE(newcomer.registers_at(*member));
  member.reset();
  EXPECT_TRUE(newcomer.registers_at(TlsEnd(tls::Purpose::node, "127.0.0.1", "", port)));
}

TEST(NodeTls, ChecksTheNameInBothDirections) {
  const TlsEnd member, misnamed(tls::Purpose::node, "elsewhere");
  EXPECT_TRUE(TlsEnd().registers_at(member));
  EXPECT_FALSE(misnamed.registers_at(member));
  EXPECT_FALSE(member.registers_at(misnamed));
}

TEST(NodeTls, RefusesTheCertificatesOfClientsAndServersFromItsOwnCa) {
  const TlsEnd member;
  EXPECT_FALSE(TlsEnd(tls::Purpose::client).registers_at(member));
  EXPECT_FALSE(member.registers_at(TlsEnd(tls::Purpose::server)));
}

TEST(NodeTls, OnlyAMemberMayLackTheSecretBeforeItIsEnforced) {
  const TlsEnd member(tls::Purpose::node, "127.0.0.1", "a secret of some length"), without;
  EXPECT_FALSE(without.registers_at(member));
  member.node_tls->set_members({{NodeId(2), "127.0.0.1:1", "two@127.0.0.1"}});
  EXPECT_TRUE(without.registers_at(member));
}

TEST(NodeTls, AnUnreachableHostWithSeveralAddressesIsNoFailedHandshake) {
  NodeTls own(TlsMode::only);
  own.set_material(material_for(tls::Purpose::node, "host1"));
  const auto route = [&] { return own.route_to("host2:1", "ipv4:192.0.2.1:1,192.0.2.2:1"); };
  own.on_error(route(), "failed to connect to all addresses; last error: Socket closed");
  EXPECT_TRUE(route().follows_failure);
  own.on_error(route(), "failed to connect to all addresses; last error: No route to host");
  EXPECT_FALSE(route().follows_failure);
}

TEST(NodeTls, ANodeCannotCallAsAnotherMember) {
  NodeTls own(TlsMode::only);
  own.set_members({{NodeId(2), "host2:1", "warren@host2"}, {NodeId(3), "old:1", "warren@host3"}});
  const std::string pem = material_for(tls::Purpose::node, "host3").chain_pem;
  EXPECT_EQ(own.check_caller(pem, "host3:1", NodeId(3)), "");
  EXPECT_TRUE(own.check_caller(pem, "host3:1", NodeId(2)).contains("'host2'"));
  EXPECT_NE(own.check_caller(pem, "", NodeId()), "");
}

}  // namespace
}  // namespace warren::peers
