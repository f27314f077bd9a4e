#include "broker/raft_group/replica_lag.h"

#include <gtest/gtest.h>

namespace warren::raft_group {
namespace {

TEST(ReplicaLag, AFollowerIsCurrentOnlyWhileItHearsHeartbeats) {
  ReplicaLag lag(Milliseconds(800));
  EXPECT_FALSE(lag.is_current(Milliseconds(0)));
  lag.on_heartbeat(EntryIndex(5), EntryIndex(5), Milliseconds(100));
  EXPECT_TRUE(lag.is_current(Milliseconds(900)));
  EXPECT_FALSE(lag.is_current(Milliseconds(901)));
}

TEST(ReplicaLag, AFollowerThatIsAlwaysOneHeartbeatBehindIsCurrent) {
  ReplicaLag lag(Milliseconds(300));
  for (std::uint64_t i = 1; i <= 20; ++i)
    lag.on_heartbeat(EntryIndex(i), EntryIndex(i - 1), Milliseconds(100 * i));
  EXPECT_TRUE(lag.is_current(Milliseconds(2000)));
}

TEST(ReplicaLag, ProgressDoesNotMakeAFollowerCurrentThatIsFarBehind) {
  ReplicaLag lag(Milliseconds(300));
  lag.on_heartbeat(EntryIndex(100), EntryIndex(1), Milliseconds(0));
  lag.on_heartbeat(EntryIndex(200), EntryIndex(50), Milliseconds(1000));
  lag.on_applied(EntryIndex(100));
  EXPECT_FALSE(lag.is_current(Milliseconds(1000)));
  lag.on_heartbeat(EntryIndex(200), EntryIndex(150), Milliseconds(1100));
  lag.on_applied(EntryIndex(200));
  EXPECT_TRUE(lag.is_current(Milliseconds(1200)));
}

}  // namespace
}  // namespace warren::raft_group
