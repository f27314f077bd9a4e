#include "broker/service/log/page_slots.h"

#include <gtest/gtest.h>

#include <string>

namespace warren::service {
namespace {

class PageSlotsTest : public testing::Test {
 protected:
  // The stream has ten rows of 100 bytes.
  static LogPage page_at(std::uint64_t offset) {
    LogPage page{.next = Ordinal(offset + 1), .end = Ordinal(10)};
    page.items.push_back({.row = {.offset = Ordinal(offset)}});
    page.items.front().row.size = 100;
    return page;
  }

  std::string admitted_;
  PageSlots slots_{1};
  PageSlots::Claim a_{slots_, QueueId(1), [this] { admitted_ += 'a'; }};
  PageSlots::Claim b_{slots_, QueueId(1), [this] { admitted_ += 'b'; }};
  PageSlots::Claim c_{slots_, QueueId(1), [this] { admitted_ += 'c'; }};
};

TEST_F(PageSlotsTest, ReadersOfOversizedPagesTakeTurns) {
  EXPECT_TRUE(a_.may_keep(page_at(0), 99));
  EXPECT_FALSE(b_.may_keep(page_at(1), 99));
  EXPECT_FALSE(c_.may_keep(page_at(2), 99));
  a_.release();
  EXPECT_FALSE(a_.may_read());
  EXPECT_TRUE(b_.may_read());
  EXPECT_TRUE(b_.may_keep(page_at(1), 99));
  EXPECT_EQ(admitted_, "b");
  b_.release();
  c_.release();
  EXPECT_EQ(admitted_, "bca");
}

TEST_F(PageSlotsTest, AnOrdinaryPageAndASharedRowNeedNoSlot) {
  EXPECT_TRUE(a_.may_keep(page_at(0), 99));
  EXPECT_TRUE(b_.may_keep(page_at(0), 99));
  EXPECT_TRUE(c_.may_keep(page_at(1), 100));
  a_.release();
  EXPECT_FALSE(c_.may_keep(page_at(2), 99));
  b_.release();
  EXPECT_EQ(admitted_, "c");
}

TEST_F(PageSlotsTest, AReaderAtTheEndReservesNothing) {
  EXPECT_TRUE(a_.may_keep(page_at(9), 99));
  a_.release();
  EXPECT_TRUE(a_.may_read());
  EXPECT_TRUE(b_.may_keep(page_at(0), 99));
}

TEST_F(PageSlotsTest, ASlowReadGivesWayAndStillKeepsItsPage) {
  EXPECT_TRUE(a_.may_keep(page_at(0), 99));
  a_.release();
  EXPECT_TRUE(a_.may_read());
  EXPECT_FALSE(b_.may_keep(page_at(5), 99));
  a_.give_way();
  EXPECT_EQ(admitted_, "b");
  EXPECT_TRUE(a_.may_keep(page_at(1), 99));
}

}  // namespace
}  // namespace warren::service
