#include "broker/shovel/budget.h"

#include <gtest/gtest.h>

#include <filesystem>
#include <vector>

#include "broker/amqp_codec/wire.h"
#include "broker/shovel/delivery_reader.h"

namespace warren::shovel {
namespace {

constexpr std::uint64_t total = 3u << 20;

std::shared_ptr<Budget> budget_in(std::string directory) {
  return std::make_shared<Budget>(Budget{total, std::move(directory)});
}

TEST(Budget, AThousandStalledEnginesStayWithinItAndEachGetsAMessage) {
  const auto budget = budget_in("spool");
  std::vector<Charge> held;
  std::uint64_t in_memory = 0;
  for (int engine = 0; engine < 1000; ++engine) {
    const auto allowance = std::make_shared<Allowance>(budget);
    const std::size_t before = held.size();
    while (auto admission = allowance->admit(10, 100'000)) {
      if (!admission->to_file) in_memory += 100'000;
      held.push_back(std::move(admission->charge));
    }
    ASSERT_GT(held.size(), before);
  }
  EXPECT_LE(budget->used_bytes, total);
  EXPECT_LE(in_memory, total + 20 * Allowance::own_bytes);
  held.clear();
  EXPECT_EQ(budget->used_bytes, 0u);
}

TEST(Budget, SmallMessagesFlowWhenItIsUsedUp) {
  const auto budget = budget_in("spool");
  budget->used_bytes = total;
  const auto allowance = std::make_shared<Allowance>(budget);
  std::vector<Charge> held;
  while (auto admission = allowance->admit(10, 100))
    held.push_back(std::move(admission->charge));
  EXPECT_GT(held.size(), 30u);
  EXPECT_EQ(budget->used_bytes, total);
}

class Reading : public testing::Test {
 protected:
  using Step = DeliveryReader::Step;

  Outcome<Step> begin(std::uint64_t size, std::string_view properties = {"\0\0", 2}) {
    std::string payload(4, '\0');
    amqp::WireWriter(payload).u64(size);
    reader_.begin({});
    return reader_.add({amqp::FrameType::header, ChannelNumber(1), payload.append(properties)});
  }

  Outcome<Step> add(std::string_view bytes) {
    return reader_.add({amqp::FrameType::body, ChannelNumber(1), bytes});
  }

  const std::shared_ptr<Budget> budget_ = budget_in(std::filesystem::temp_directory_path());
  DeliveryReader reader_{std::make_shared<Allowance>(budget_)};
};

TEST_F(Reading, ABodyLargerThanTheBudgetGoesToAFileAndTheNextOneWaits) {
  ASSERT_EQ(begin(total + 3), Step::more);
  ASSERT_EQ(add(std::string(total, 'x')), Step::more);
  ASSERT_EQ(add("end"), Step::complete);
  Message message = reader_.take();
  EXPECT_EQ(message.body.bytes_in_memory(), 0u);
  EXPECT_EQ(message.body.read(total - 1, 4)->view(), "xend");
  EXPECT_EQ(begin(total), Step::wait);
  EXPECT_EQ(reader_.problem(), "");
  message = {};
  EXPECT_EQ(begin(total), Step::more);
}

TEST_F(Reading, WhatCannotBeKeptWaitsAndSaysWhy) {
  budget_->spool_directory += "/no/such/folder";
  EXPECT_EQ(begin(total), Step::wait);
  EXPECT_TRUE(reader_.problem().contains("cannot create a temporary file"));
  EXPECT_EQ(begin(1, "?"), Step::wait);
  EXPECT_TRUE(reader_.problem().contains("properties"));
}

TEST_F(Reading, FramesThatBreakTheProtocolAreErrors) {
  EXPECT_FALSE(begin(UINT64_MAX));
  EXPECT_FALSE(add("before its header"));
  ASSERT_EQ(begin(1), Step::more);
  EXPECT_FALSE(add("too long"));
}

TEST(Body, SeveralAreSpooledToOneFile) {
  const auto file = SpoolFile::create(std::filesystem::temp_directory_path()).value();
  Body first = Bytes::copy_of("first"), second = Bytes::copy_of("second");
  ASSERT_TRUE(first.spool(file));
  EXPECT_EQ(first.read(0, 2)->view(), "fi");
  ASSERT_TRUE(second.spool(file));
  EXPECT_EQ(first.bytes_in_memory() + second.bytes_in_memory(), 0u);
  EXPECT_EQ(second.read(1, 5)->view(), "econd");
  EXPECT_FALSE(second.read(1, 6));
}

TEST(Budget, AnEngineIsBackloggedFromALargeMessageUntilItHoldsNothing) {
  const auto budget = budget_in("spool");
  const auto allowance = std::make_shared<Allowance>(budget);
  auto small = allowance->admit(10, 100);
  EXPECT_EQ(budget->backlogged, 0u);
  EXPECT_FALSE(allowance->admit(10, total));
  EXPECT_EQ(budget->backlogged, 1u);
  small.reset();
  EXPECT_EQ(budget->backlogged, 0u);
  const auto in_file = allowance->admit(10, total);
  EXPECT_EQ(budget->backlogged, 1u);
}

TEST(Budget, BacklogsOnOneConnectionCountOnce) {
  const auto budget = std::make_shared<Budget>(Budget{1u << 20});
  const auto backlogs = std::make_shared<std::uint64_t>(0);
  std::vector<Charge> charges;
  for (int engine = 0; engine < 2; ++engine) {
    const auto allowance = std::make_shared<Allowance>(budget);
    allowance->share_buffers(backlogs);
    charges.push_back(std::move(allowance->admit(0, 2 * Allowance::own_bytes)->charge));
  }
  for (; !charges.empty(); charges.pop_back())
    EXPECT_EQ(budget->backlogged, 1u);
  EXPECT_EQ(budget->backlogged, 0u);
}

}  // namespace
}  // namespace warren::shovel
