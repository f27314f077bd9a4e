#include "broker/protocols/amqp10/unsettled_deliveries.h"

#include <gtest/gtest.h>

#include "broker/protocols/amqp10/serial_number.h"

namespace warren::amqp10 {
namespace {

// Tags 1 to 6, alternating between handles 1 and 0.
UnsettledDeliveries six_deliveries(std::uint32_t first_id) {
  UnsettledDeliveries table(first_id);
  for (std::uint32_t tag = 1; tag <= 6; ++tag)
    table.add(tag % 2, DeliveryTag(tag));
  return table;
}

std::string tag_digits(const std::vector<UnsettledDeliveries::Entry>& entries) {
  std::string digits;
  for (const UnsettledDeliveries::Entry& entry : entries)
    digits += std::to_string(entry.tag.value);
  return digits;
}

TEST(UnsettledDeliveries, ARangeMayWrapAround) {
  UnsettledDeliveries table = six_deliveries(UINT32_MAX - 2);
  EXPECT_EQ(tag_digits(table.take({UINT32_MAX, 1})), "345");
  EXPECT_EQ(table.size(), 3u);
  EXPECT_EQ(table.add(0, {}), 3u);
  EXPECT_EQ(tag_digits(table.take({UINT32_MAX - 1000, 2'000'000'000})), "126");
}

TEST(UnsettledDeliveries, ReversedAndUnknownRangesMatchNothing) {
  UnsettledDeliveries table = six_deliveries(0);
  EXPECT_EQ(tag_digits(table.take({3, 2})), "");
  EXPECT_EQ(tag_digits(table.take({6, 100})), "");
  EXPECT_EQ(tag_digits(table.find({0, 5})), "123456");
  EXPECT_EQ(table.size(), 6u);
}

TEST(UnsettledDeliveries, RemovingALinkKeepsTheOthers) {
  UnsettledDeliveries table = six_deliveries(0);
  EXPECT_FALSE(table.may_include_removed({0, 9}));
  table.remove_link(1);
  EXPECT_TRUE(table.may_include_removed({1, 2}));
  EXPECT_FALSE(table.may_include_removed({1, 1}));
  EXPECT_EQ(tag_digits(table.take({0, 5})), "246");
}

TEST(Allowance, WhatIsInFlightIsDeducted) {
  EXPECT_EQ((Allowance{UINT32_MAX, 5}.left_at(2)), 2u);
  EXPECT_EQ((Allowance{0, 5}.left_at(9)), 0u);
  EXPECT_EQ((Allowance{0, UINT32_MAX}.left_at(1)), UINT32_MAX - 1);
  EXPECT_EQ((Allowance{7, 5}.left_at(0)), 5u);
}

}  // namespace
}  // namespace warren::amqp10
