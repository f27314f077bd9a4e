#include "broker/catalog/policy/queue_settings.h"
#include "broker/catalog/retained_store.h"
#include "tests/unit/broker/catalog/fixture.h"

namespace warren::catalog {
namespace {

class RetainedStores : public CatalogTest {
 protected:
  QueueInfo declare_store() {
    ok(DeclareRetainedStore{"/", NodeId(1)});
    return *catalog_.snapshot()->retained_store("/");
  }
  std::uint64_t restored_limit() const {
    const auto copy = Catalog::restore(catalog_.snapshot_octets()).value().snapshot();
    const QueueInfo* store = copy->queue(copy->retained_store("/")->id);
    return queue_settings(*store, *copy->policies()).stream.value().max_keys.value();
  }
};

TEST_F(RetainedStores, NeedLevel3AndAVhost) {
  EXPECT_TRUE(give(DeclareRetainedStore{"/", NodeId(1)}).outcome.error);
  refused(PutLimit{LimitOf::vhost, "/", retained_limit, 5}, ReplyCode::precondition_failed,
          "there is no limit 'max-retained-messages': a vhost has max-connections and max-queues");
  ok(RaiseLevel{retained_level});
  EXPECT_TRUE(give(DeclareRetainedStore{"other", NodeId(1)}).outcome.error);
}

TEST_F(RetainedStores, AVhostHasOneUntilEitherIsDeleted) {
  ok(RaiseLevel{retained_level});
  const QueueInfo first = declare_store();
  EXPECT_EQ(declare_store().id, first.id);
  EXPECT_EQ(catalog_.snapshot()->queue_count(), 0u);
  EXPECT_EQ(give(DeleteQueue{first.id}).effects.queues_gone.at(0).queue, first.id);
  const QueueInfo second = declare_store();
  EXPECT_NE(second.id, first.id);
  EXPECT_EQ(give(DeleteVhost{"/"}).effects.queues_gone.at(0).queue, second.id);
  EXPECT_EQ(catalog_.snapshot()->retained_store("/"), nullptr);
}

TEST_F(RetainedStores, FollowTheLimitOfTheirVhost) {
  ok(RaiseLevel{retained_level});
  ok(PutLimit{LimitOf::vhost, "/", retained_limit, 5});
  declare_store();
  EXPECT_EQ(restored_limit(), 5u);
  ok(PutLimit{LimitOf::vhost, "/", retained_limit, -1});
  EXPECT_EQ(restored_limit(), UINT64_MAX);
  ok(DeleteLimit{LimitOf::vhost, "/", retained_limit});
  EXPECT_EQ(restored_limit(), 1'000'000u);
}

}  // namespace
}  // namespace warren::catalog
