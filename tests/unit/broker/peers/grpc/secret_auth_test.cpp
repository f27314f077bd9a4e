#include "broker/peers/grpc/secret_auth.h"

#include <gtest/gtest.h>
#include <chrono>
#include <future>
#include <thread>

#include "broker/peers/grpc/calls.h"
#include "broker/peers/grpc/peers.h"
#include "broker/peers/grpc/poller.h"
#include "broker/peers/queries.h"
#include "proto/cluster.grpc.pb.h"
#include "tests/unit/storage/fixture.h"

namespace warren::peers {
namespace {

constexpr char secret[] = "0123456789-the-secret";

struct Guarded {
  Guarded(const std::string& own, bool closed)
      : peers(Peers::listen("127.0.0.1:0", *store.database, *store.pool, [] { return false; },
                            {"", own, closed})
                  .value()) {
    peers->answers().on<Probe>([](const auto&, const auto& respond) { respond({}); });
  }
  std::string address() const { return "127.0.0.1:" + std::to_string(peers->port()); }
  SecretAuth& guard() const { return peers->credentials().guard(); }
  bool hears(const Guarded& other) const {
    const auto told = std::make_shared<std::promise<bool>>();
    peers->ask<Probe>(other.address(), {}, Milliseconds(5000),
                      [told](const auto& reply) { told->set_value(reply.has_value()); });
    return told->get_future().get();
  }

  storage::TempDir dir;
  storage::TestStore store{dir.path()};
  std::unique_ptr<Peers> peers;
};

grpc::Status probe(const std::shared_ptr<grpc::Channel>& channel, const Metadata& metadata) {
  grpc::ClientContext context;
  for (const auto& [key, value] : metadata) {
    EXPECT_FALSE(value.contains(secret));
    context.AddMetadata(key, value);
  }
  proto::ProbeReply reply;
  return proto::Cluster::NewStub(channel)->Probe(&context, {}, &reply);
}

TEST(SecretAuth, AClosedNodeAnswersAndBelievesOnlyItsSecret) {
  const Guarded member(secret, true);
  EXPECT_TRUE(Guarded(secret, true).hears(member));
  for (const char* other : {"", "another secret than that"}) {
    const Guarded stranger(other, false);
    EXPECT_FALSE(stranger.hears(member));
    EXPECT_TRUE(stranger.guard().is_refused());
    EXPECT_FALSE(member.hears(stranger));
  }
}

TEST(SecretAuth, IsOpenWhileAMemberLacksTheSecret) {
  const Guarded member(secret, false), without("", false);
  EXPECT_EQ(member.guard().set_members({NodeId(2)}), std::vector{NodeId(2)});
  EXPECT_TRUE(without.hears(member));
  EXPECT_TRUE(member.hears(without));
  member.guard().set_members({});
  EXPECT_FALSE(without.hears(member));
}

TEST(SecretAuth, ASignatureIsWorthlessOnAnotherConnection) {
  const Guarded member(secret, true);
  SecretAuth caller(secret, true);
  Challenge challenge;
  const auto channel = open_channel(member.address());
  ASSERT_TRUE(caller.on_end(probe(channel, caller.sign(Probe::method, {}, challenge)), challenge));
  const Metadata overheard = caller.sign(Probe::method, {}, challenge);
  EXPECT_TRUE(probe(channel, overheard).ok());
  EXPECT_FALSE(probe(open_channel(member.address()), overheard).ok());
  EXPECT_FALSE(probe(channel, caller.sign(Lease::method, {}, challenge)).ok())
      << "nor for another method";
}

// The answers are delayed by varying times, so that some arrive together with the deadline.
TEST(SecretAuth, AReplyAtTheDeadlineIsNoWrongSecret) {
  const Guarded member(secret, true);
  member.peers->answers().on<Probe>([round = 0](const auto&, const auto& respond) mutable {
    std::this_thread::sleep_for(std::chrono::microseconds(round++ % 40 * 50));
    respond({});
  });
  grpc::ServerBuilder builder;
  Poller poller(builder.AddCompletionQueue());
  poller.start([] { return Milliseconds(10); });
  SecretAuth caller(secret, true);
  Calls calls(poller, caller);
  const Calls::Way way{open_channel(member.address()), Probe::method, {}};
  const auto is_answered = [&](Milliseconds time_limit) {
    const auto told = std::make_shared<std::promise<bool>>();
    calls.ask(way, {}, time_limit,
              [told](const auto& reply) { told->set_value(reply.has_value()); });
    return told->get_future().get();
  };
  EXPECT_TRUE(is_answered(Milliseconds(60'000)));
  for (int round = 0; round < 3000 && !caller.is_refused(); ++round)
    is_answered(Milliseconds(1));
  EXPECT_FALSE(caller.is_refused());
  calls.stop();
}

}  // namespace
}  // namespace warren::peers
