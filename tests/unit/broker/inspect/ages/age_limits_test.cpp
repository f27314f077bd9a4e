#include "broker/inspect/ages/age_limits.h"

#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <utility>

#include "broker/inspect/node/ages/age_queries.h"

namespace warren::inspect {
namespace {

catalog::QueueInfo watched_queue(std::string name) {
  catalog::QueueInfo queue;
  queue.name = std::move(name);
  return queue;
}

TEST(AgeLimits, ASubscriptionMayHaveABacklogOnlyWhileItsClientIsOffline) {
  const AgeLimits limits = age_limits_of(config::Settings());
  EXPECT_TRUE(limits.watches_backlog(watched_queue("orders"), 0));
  for (const char* name : {"mqtt-subscription-aqos1", "jms.durable.a", "stomp-subscription-a"}) {
    EXPECT_FALSE(limits.watches_backlog(watched_queue(name), 0)) << name;
    EXPECT_TRUE(limits.watches_backlog(watched_queue(name), 1)) << name;
  }
}

TEST(AgeLimits, PausedAndIgnoredQueuesAreNotWatched) {
  const AgeLimits limits{.ignored_queues = Pattern::compile_or_nothing("\\.dead$")};
  EXPECT_FALSE(limits.watches(watched_queue("orders.dead")));
  catalog::QueueInfo queue = watched_queue("orders");
  EXPECT_TRUE(limits.watches(queue));
  queue.pause = std::make_shared<catalog::QueuePause>();
  EXPECT_FALSE(limits.watches(queue));
}

TEST(AgeLimits, ALongConsumerTimeoutRaisesTheLimit) {
  const AgeLimits limits{Milliseconds(600), Milliseconds(0), Milliseconds(1800)};
  EXPECT_EQ(limits.stuck_after(Milliseconds(1800)), Milliseconds(600));
  EXPECT_EQ(limits.stuck_after(Milliseconds(7200)), Milliseconds(3600));
  EXPECT_FALSE(limits.is_old_backlog(Milliseconds(7200)));
}

}  // namespace
}  // namespace warren::inspect
