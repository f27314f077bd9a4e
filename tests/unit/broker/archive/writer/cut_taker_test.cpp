// The simulation takes the cuts.
#include "broker/archive/writer/cut_taker.h"

#include <gtest/gtest.h>

#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "broker/archive/setting.h"
#include "tests/support/manual_reactor.h"

namespace warren::archive {
namespace {

TEST(ArchiveCutTaker, ShortHoldsTakeATwentiethOfTheTime) {
  EXPECT_EQ(CutTaker::rest_after(Milliseconds(100)), Milliseconds(2000));
  EXPECT_EQ(CutTaker::rest_after(Milliseconds(3)), Milliseconds(60));
}

TEST(ArchiveCutTaker, OneSpoiltCutBetweenTheLongestHoldsMakesNoGap) {
  const Milliseconds hold = Config().longest_hold;
  EXPECT_LT(2 * CutTaker::rest_after(hold) + hold, Setting().gap_time());
}

// Five nodes, which answer when the test says so. Each has the disk of its number.
class ArchiveSurvey : public testing::Test, public peers::Wire {
 protected:
  void survey(std::vector<VoterDisks> groups) {
    proto::ArchiveSurveyRequest request;
    request.set_number(1);
    cuts.survey(request, std::move(groups), [this](const auto& found) { leaders = found; });
  }
  void answer(std::uint32_t node, const std::vector<std::uint32_t>& led = {}) {
    proto::ArchiveSurveyReply reply;
    reply.mutable_witness()->set_disk(node);
    for (const std::uint32_t group : led)
      *reply.add_led() = group_position(group, 10, 2);
    asked.at(NodeId(node))(reply.SerializeAsString());
    reactor.run();
  }
  void time_out(std::uint32_t node) {
    asked.at(NodeId(node))(std::nullopt);
    reactor.run();
  }

  void set_peers(const std::vector<peers::PeerAddress>&) override {}
  void send(NodeId, const std::vector<raft::Message>&, const std::vector<raft::Message>&) override {
  }
  void send(NodeId, const session::ToHosts&) override {}
  void send(NodeId, const session::ToClients&) override {}
  void send_snapshot(peers::SnapshotJob) override {}
  std::vector<NodeId> reachable_nodes() const override {
    return {NodeId(1), NodeId(2), NodeId(3), NodeId(4), NodeId(5)};
  }
  bool reaches_leaders(NodeId) const override { return true; }
  std::vector<raft::UnheardNode> unheard_nodes() const override { return {}; }
  std::optional<BootTime> refused_for(NodeId) const override { return std::nullopt; }
  void call(const peers::Where& whom, std::string_view, std::string, Milliseconds,
            peers::Replied done) override {
    asked[std::get<NodeId>(whom)] = std::move(done);
  }

  test::ManualReactor reactor;
  Config config;
  CutTaker cuts{config, reactor, *this};
  std::map<NodeId, peers::Replied> asked;
  std::optional<Result<Leaders>> leaders;
};

TEST_F(ArchiveSurvey, EndsWhenAMajorityOfEachGroupAreWitnesses) {
  survey({{DiskId(1), DiskId(2), DiskId(3)}, {DiskId(1), DiskId(4), DiskId(5)}});
  answer(1, {0, 1});
  answer(2);
  answer(3);
  EXPECT_FALSE(leaders);
  answer(4);
  EXPECT_TRUE(leaders && *leaders);
  EXPECT_EQ(cuts.witnesses().size(), 4);
}

TEST_F(ArchiveSurvey, SucceedsWithoutTheFutureVoterOfAGroupThatIsBeingMoved) {
  survey({{DiskId(1), DiskId(2)}});
  answer(1, {0});
  for (const std::uint32_t node : {3u, 4u, 5u})
    answer(node);
  EXPECT_FALSE(leaders);
  time_out(2);
  EXPECT_TRUE(leaders && *leaders);
}

}  // namespace
}  // namespace warren::archive
