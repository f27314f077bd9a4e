#include "broker/queue/backup/index_listing.h"

#include <set>

#include "tests/unit/broker/queue/fixture.h"

namespace warren::queue {
namespace {

// Appends the ids of one page, and returns false after the last.
bool list_next_page(const World& world, BackupRead& read, std::size_t limit,
                    std::vector<MessageId>& ids) {
  const IndexPage page = list_index(world.machine, read, 0, limit);
  ByteReader in(page.records);
  while (const auto record = IndexRecord::decode(in))
    if (record->is_message()) ids.push_back(record->id);
  read.cursor = page.cursor;
  return !read.cursor.empty();
}

// Ready, delayed and expiring messages of several priorities, in two queues.
std::set<MessageId> fill_for_listing(World& world) {
  world.start();
  Settings settings;
  settings.max_priority = 3;
  settings.dead_letters = DeadLettering{"/", "bills", "dead"};
  world.machine.create(bills, settings, world.effects);
  std::set<MessageId> ids;
  for (std::uint8_t i = 0; i < 12; ++i) {
    ids.insert(world.publish(orders, 10, {}, {}, i % 2 * 100));
    ids.insert(world.publish(bills, 10, 50, static_cast<std::uint8_t>(i % 4), i % 3 * 100));
  }
  return ids;
}

TEST(IndexListing, ListsEachMessageOnceWhateverThePageSize) {
  World world;
  const std::set<MessageId> all = fill_for_listing(world);
  world.pass(60);
  world.run();
  ASSERT_EQ(world.machine.dead_letters().size(), 4u);
  for (std::size_t limit = 1; limit < 30; ++limit) {
    std::vector<MessageId> ids;
    for (BackupRead read{BackupRead::What::all}; list_next_page(world, read, limit, ids);) {
    }
    std::ranges::sort(ids);
    EXPECT_TRUE(std::ranges::equal(ids, all)) << limit;
  }
}

TEST(IndexListing, MissesNoMessageThatBecomesDueOrDiesBetweenPages) {
  for (int moment = 0; moment < 24; ++moment) {
    World world;
    const std::set<MessageId> all = fill_for_listing(world);
    std::vector<MessageId> ids;
    BackupRead read{BackupRead::What::queues};
    for (int page = 0; list_next_page(world, read, 1, ids); ++page) {
      world.pass(page >= moment ? 100 : 0);
      world.run();
    }
    EXPECT_EQ(std::set<MessageId>(ids.begin(), ids.end()), all) << moment;
  }
}

}  // namespace
}  // namespace warren::queue
