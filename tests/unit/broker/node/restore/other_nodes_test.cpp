#include "broker/node/restore/other_nodes.h"

#include <gmock/gmock.h>

#include <string>
#include <vector>

namespace warren {
namespace {

using testing::HasSubstr;

class OtherNodes : public testing::Test {
 protected:
  // Each node's address is its name and ":1". A cluster has the id 7.
  proto::ProbeReply& answers(const std::string& name, const std::vector<std::string>& members) {
    proto::ProbeReply& reply = replies.emplace_back();
    reply.mutable_self()->set_name(name);
    reply.mutable_self()->set_address(name + ":1");
    reply.mutable_self()->set_disk(100 + replies.size());
    reply.set_empty(members.empty());
    reply.set_cluster_id(members.empty() ? 0 : 7);
    for (const std::string& one : members) {
      proto::NodeAddress& member = *reply.add_members();
      member.set_name(one);
      member.set_address(one + ":1");
    }
    return reply;
  }
  bool restores() const { return !find_own_cluster(self, replies).value_or("refused"); }
  std::string refusal() const {
    const auto found = find_own_cluster(self, replies);
    return found ? "" : found.error().text;
  }

  cluster::MemberConfig self{
      .self = {"a", "a:1"}, .disk = DiskId(1), .configured = {{"a", "a:1"}, {"b", "b:1"}}};
  std::vector<proto::ProbeReply> replies;
};

TEST_F(OtherNodes, NeitherSilentNorEmptyOnesPreventARestore) {
  EXPECT_TRUE(restores());
  answers("b", {});
  answers("a", {}).set_empty(false);
  replies.back().mutable_self()->set_disk(self.disk.value);
  EXPECT_TRUE(restores());
}

TEST_F(OtherNodes, AMemberThatHasLostItsDiskFindsItsCluster) {
  answers("c", {}).set_empty(false);
  answers("b", {"a", "b"});
  EXPECT_EQ(find_own_cluster(self, replies).value(), "b:1");
}

TEST_F(OtherNodes, ASpareNodeRestoresBesideTheConfiguredCluster) {
  self.self = {"spare", "spare:1"};
  answers("a", {"a", "b"});
  answers("b", {"a", "b"});
  EXPECT_TRUE(restores());
}

TEST_F(OtherNodes, ASpareNodeMustNotHaveAMembersName) {
  self.self.address = "spare:1";
  answers("b", {"a", "b"});
  EXPECT_THAT(refusal(), HasSubstr("another node.name"));
}

TEST_F(OtherNodes, AConfiguredNodeDoesNotRestoreBesideItsPeersCluster) {
  answers("b", {"b"});
  EXPECT_THAT(refusal(), HasSubstr("b belongs to the running cluster"));
}

TEST_F(OtherNodes, NorDoesOneThatDiscoveryFinds) {
  self.configured.clear();
  answers("b", {"b"});
  EXPECT_TRUE(restores());
  answers("a", {}).mutable_self()->set_disk(self.disk.value);
  EXPECT_THAT(refusal(), HasSubstr("b belongs to the running cluster"));
}

TEST_F(OtherNodes, OnlyOneNodeOfAClusterRestores) {
  answers("b", {}).set_empty(false);
  EXPECT_THAT(refusal(), HasSubstr("b is restoring an archive too"));
}

}  // namespace
}  // namespace warren
