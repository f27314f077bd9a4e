#include "broker/catalog/policy/queue_locator.h"

#include "tests/unit/broker/catalog/fixture.h"

namespace warren::catalog {
namespace {

class QueueLocating : public CatalogTest {
 protected:
  std::optional<PlacementRequest> locate() const {
    return locate_queue(*catalog_.snapshot(), command_, {NodeId(1), {GroupId(4)}});
  }

  const PlacementRequest local_{NodeId(1), {GroupId(4)}}, balanced_{};
  DeclareQueue command_ = queue("web-visits-eu-west");
};

TEST_F(QueueLocating, OnlyDurableQueuesFromLevelThreeOnGetARequest) {
  ok(RaiseLevel{layout_level});
  EXPECT_EQ(locate(), std::nullopt);
  ok(RaiseLevel{spread_level});
  EXPECT_EQ(locate(), local_);
  command_.durable = false;
  EXPECT_EQ(locate(), std::nullopt);
}

TEST_F(QueueLocating, SettingArgumentPolicyAndNodeEachOverrideThePrevious) {
  ok(RaiseLevel{spread_level});
  command_.hints.balanced = true;
  EXPECT_EQ(locate(), balanced_);
  command_.arguments = {text("x-queue-leader-locator", "client-local")};
  EXPECT_EQ(locate(), local_);
  ok(PutPolicy{
      "/", "p", false, "^web", PolicyScope::queues, 0, {text("queue-leader-locator", "balanced")}});
  EXPECT_EQ(locate(), balanced_);
  command_.hints = {NodeId(3), {GroupId(6)}};
  EXPECT_EQ(locate(), (PlacementRequest{NodeId(3), {GroupId(6)}}));
}

TEST_F(QueueLocating, OlderNamesMeanBalanced) {
  ok(RaiseLevel{spread_level});
  for (const char* name : {"random", "least-leaders", "min-masters"}) {
    command_.arguments = {text("x-queue-master-locator", name)};
    EXPECT_EQ(locate(), balanced_) << name;
  }
}

TEST_F(QueueLocating, AStreamNamedAfterASuperStreamIsAPartition) {
  ok(RaiseLevel{spread_level});
  DeclareExchange visits = exchange("web-visits", "direct");
  visits.arguments = {{"x-super-stream", "bool", "true"}};
  ok(visits);
  ok(exchange("web-visits-eu", "direct"));
  EXPECT_EQ(locate(), local_);
  command_.arguments = {text("x-queue-type", "stream")};
  EXPECT_EQ(locate(), PlacementRequest{.super_stream = "web-visits"});
}

}  // namespace
}  // namespace warren::catalog
