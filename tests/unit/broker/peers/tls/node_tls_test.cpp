// A real node refuses to start with these certificates, so the checks of its peers are tested here.
#include "broker/peers/tls/node_tls.h"

#include <gtest/gtest.h>

#include <future>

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
                  const std::string& own_secret = "") {
    node_tls->set_material(material_for(purpose, host));
    peers = Peers::listen("127.0.0.1:0", *store.database, [] { return false; },
                          {"127.0.0.1:1", own_secret, false, node_tls})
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
