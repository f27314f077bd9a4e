#include "broker/cluster/catch_up/receive_rate.h"

#include <gtest/gtest.h>

#include <string>

#include "broker/base/catch_up_rate.h"

namespace warren::cluster {
namespace {

class ReceiveRateTest : public testing::Test {
 protected:
  void assign(NodeId node, std::uint64_t mib) {
    catalog::GroupInfo& group = roster.groups.emplace_back();
    group.desired.emplace_back().node = node;
    group.size_mib = mib;
  }
  void set(const std::string& json) {
    parameters.put({"", "", std::string(catch_up_rate_parameter), json});
  }
  std::uint64_t rate(NodeId node) const { return receive_rate(parameters, roster, node); }

  catalog::ParameterBook parameters;
  catalog::Roster roster;
};

TEST_F(ReceiveRateTest, TheDefaultCopiesANodesOwnGroupsInFourHours) {
  assign(NodeId(1), 1'440'000);
  assign(NodeId(1), 720'000);
  assign(NodeId(2), 5000);
  EXPECT_EQ(rate(NodeId(1)), 150u << 20);
  EXPECT_EQ(rate(NodeId(2)), 30u << 20);
}

TEST_F(ReceiveRateTest, AnAddedNodeGetsItsWholeShareInFourHours) {
  roster.nodes.resize(2);
  assign(NodeId(1), 2'880'000);
  EXPECT_EQ(rate(NodeId(2)), 100u << 20);
}

TEST_F(ReceiveRateTest, TheOperatorsRateWinsEvenIfItIsLower) {
  assign(NodeId(1), 1'440'000);
  set("1048576");
  EXPECT_EQ(rate(NodeId(1)), 1u << 20);
}

TEST_F(ReceiveRateTest, AnInvalidParameterIsIgnored) {
  for (const char* json : {"0", "1048575", "-2000000", "2000000.5", "\"2000000\"", "null", "",
                           "1099511627777", "99999999999999999999999"}) {
    set(json);
    EXPECT_EQ(rate(NodeId(1)), 30u << 20) << json;
  }
}

}  // namespace
}  // namespace warren::cluster
