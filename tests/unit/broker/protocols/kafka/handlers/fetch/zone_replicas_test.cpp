#include "broker/protocols/kafka/handlers/fetch/zone_replicas.h"

#include <gmock/gmock.h>

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "tests/unit/broker/catalog/fixture.h"

namespace warren::kafka {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;
using testing::UnorderedElementsAre;

// Node N is in the zone zN, and node 1 gets the request.
class ZoneReplicasTest : public catalog::CatalogTest {
 protected:
  ZoneReplicasTest() {
    ok(catalog::RaiseLevel{catalog::Level(5)});
    for (std::uint32_t node = 1; node <= 3; ++node) {
      start(node);
      advertise(node, "n" + std::to_string(node));
      ok(catalog::DescribeNode{NodeId(node), {"z" + std::to_string(node)}});
    }
  }

  void advertise(std::uint32_t node, const std::string& host) {
    const catalog::AdvertisedAddress address{host, 9092};
    ok(catalog::PutParameter{"", std::string(catalog::internal_component),
                             catalog::advertised_parameter("n" + std::to_string(node), "kafka"),
                             catalog::parameter_value({{listener_.name, address}})});
  }
  std::vector<NodeId> nodes_for(std::string_view zone, std::int32_t partition = 0) {
    const auto snapshot = catalog_.snapshot();
    return ZoneReplicas(*snapshot, NodeId(1), listener_, zone, usable_)
        .of(topic_, partition, GroupId(1));
  }

  const Listener listener_{"default", {"n1", 9092}, "/"};
  std::vector<NodeId> usable_{NodeId(2), NodeId(3)};
  catalog::TopicDefinition topic_;
};

TEST_F(ZoneReplicasTest, FindsTheReplicasOfAnotherZone) {
  EXPECT_THAT(nodes_for("z2"), ElementsAre(NodeId(2)));
  for (const std::string_view zone : {"z1", "z9", ""})
    EXPECT_THAT(nodes_for(zone), IsEmpty()) << zone;
  ok(catalog::DescribeNode{NodeId(3), {"z2"}});
  EXPECT_THAT(nodes_for("z2"), UnorderedElementsAre(NodeId(2), NodeId(3)));
}

TEST_F(ZoneReplicasTest, AReplicaInTheZoneKeepsItsConsumers) {
  ok(catalog::DescribeNode{NodeId(2), {"z1"}});
  EXPECT_THAT(nodes_for("z1"), IsEmpty());
}

TEST_F(ZoneReplicasTest, OmitsNodesThatAreSilentOrDrained) {
  usable_ = {NodeId(3)};
  EXPECT_THAT(nodes_for("z2"), IsEmpty());
  EXPECT_THAT(nodes_for("z3"), ElementsAre(NodeId(3)));
  ok(catalog::DescribeNode{NodeId(3), {"z3", "", true}});
  EXPECT_THAT(nodes_for("z3"), IsEmpty());
}

TEST_F(ZoneReplicasTest, OmitsNodesThatShareAnAddress) {
  advertise(3, "n2");
  EXPECT_THAT(nodes_for("z2"), IsEmpty());
  EXPECT_THAT(nodes_for("z3"), IsEmpty());
  advertise(3, "n1");
  EXPECT_THAT(nodes_for("z2"), IsEmpty());
}

TEST_F(ZoneReplicasTest, OmitsReplicasThatMetadataDoesNotList) {
  topic_.settings = {catalog::factor_setting(1)};
  EXPECT_THAT(nodes_for("z2"), IsEmpty());
  topic_.settings = {catalog::assignment_setting({{1, 2}, {1, 3}})};
  EXPECT_THAT(nodes_for("z2", 0), ElementsAre(NodeId(2)));
  EXPECT_THAT(nodes_for("z2", 1), IsEmpty());
}

}  // namespace
}  // namespace warren::kafka
