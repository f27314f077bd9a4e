#include <gtest/gtest.h>

#include <cstddef>
#include <memory>
#include <string>
#include <utility>

#include "tests/unit/broker/queue_group/link_fixture.h"

namespace warren::queue_group {
namespace {

// A consumer without a prefetch limit waits for a backlog that is only on the disk.
class OldDeliveries : public Link {
 protected:
  static constexpr std::size_t body_bytes = 1000;

  OldDeliveries() {
    leader.config.cache_bytes = 0;
    leader.config.poll_step = 1;
    leader.lead(Term(2), now);
    client.connect(now);
    settle();
    for (int i = 0; i < 300; ++i) {
      publish(std::string(body_bytes, 'x'));
      settle();
    }
    leader.slow_disk = true;
    consume(0);
  }

  void answer_reads() {
    for (const EntryIndex index : std::exchange(leader.reads, {}))
      leader.host->on_contents(index, leader.all[index]);
    leader.host->turn(now);
  }

  // Returns the number of old messages that one piece of the pace delivers.
  std::size_t deliver_piece(std::size_t bytes) {
    const std::size_t before = deliveries.size();
    leader.host->deliver(CameFrom::disk, now, bytes);
    for (auto& message : std::exchange(leader.to_client, {}))
      client.on_message(std::move(message), now);
    client.turn(now);
    return deliveries.size() - before;
  }

  void grow(std::size_t bytes) {
    auto contents = std::make_shared<EntryContents>();
    contents->bytes = bytes;
    QueueApplied applied;
    applied.contents.emplace_back(EntryIndex(leader.last + 1), std::move(contents));
    leader.host->on_applied(applied, now);
  }
};

TEST_F(OldDeliveries, MoreSmallEntriesAreReadAtOnce) {
  EXPECT_EQ(leader.reads.size(), 16u);
  answer_reads();
  answer_reads();
  EXPECT_EQ(leader.reads.size(), 64u);
}

TEST_F(OldDeliveries, ThePaceRisesByTheGrowthWhileItHoldsMessagesBack) {
  answer_reads();
  answer_reads();
  EXPECT_EQ(deliver_piece(2 * body_bytes), 2u);
  grow(10 * body_bytes);
  EXPECT_EQ(deliver_piece(2 * body_bytes), 12u);
  EXPECT_EQ(deliver_piece(2 * body_bytes), 2u);
}

}  // namespace
}  // namespace warren::queue_group
