#include "broker/shovel/transfer/retry_schedule.h"

#include <gtest/gtest.h>

#include <vector>

#include "broker/amqp_codec/properties.h"
#include "broker/shovel/transfer/refusal_risk.h"

namespace warren::shovel {
namespace {

using std::chrono::milliseconds;

TEST(RetrySchedule, PausesDoubleUntilAMessageIsAccepted) {
  RetrySchedule schedule;
  RetrySchedule::Time now;
  for (const int pause : {500, 1000, 2000, 4000, 8000, 8000}) {
    ASSERT_EQ(schedule.due(now, 100), 0u);
    ASSERT_EQ(schedule.due(now + milliseconds(pause - 1), 100), 0u);
    now += milliseconds(pause);
    ASSERT_EQ(schedule.due(now, 100), 1u);
    schedule.on_published(99);
  }
  EXPECT_EQ(schedule.due(now, 99), 2u);
  schedule.on_published(97);
  EXPECT_EQ(schedule.due(now, 97), 4u);
  schedule.on_published(93);
  EXPECT_EQ(schedule.due(now, 94), 0u);
  EXPECT_EQ(schedule.paused_until(), now + milliseconds(500));
}

TEST(RetrySchedule, RetriesThatMayDuplicateSlowDownToOneInTenMinutes) {
  RetrySchedule schedule(/*may_duplicate=*/true);
  RetrySchedule::Time now;
  std::vector<RetrySchedule::Time::duration> pauses;
  for (int retry = 0; retry < 30; ++retry) {
    ASSERT_EQ(schedule.due(now, 1), 0u);
    pauses.push_back(schedule.paused_until().value_or(now) - now);
    now += pauses.back();
    ASSERT_EQ(schedule.due(now, 1), 1u);
    schedule.on_published(0);
  }
  EXPECT_EQ(pauses[4], std::chrono::seconds(8));
  EXPECT_EQ(pauses[5], std::chrono::seconds(10));
  EXPECT_EQ(pauses.back(), std::chrono::minutes(10));
}

TEST(RetrySchedule, AfterALostChannelMessagesGoOneByOne) {
  RetrySchedule schedule;
  schedule.isolate(5);
  for (std::size_t refused = 5; refused > 0; --refused) {
    EXPECT_EQ(schedule.due({}, refused), 1u);
    schedule.on_published(refused - 1);
  }
}

Message message(const char* exchange, const char* user, const char* body) {
  return {.exchange = exchange,
          .properties = amqp::encode_properties({.user_id = user}),
          .body = Bytes::copy_of(body)};
}

TEST(RefusalRisk, AMessageOfANewKindIsPublishedAlone) {
  RefusalRisk risk;
  const Message usual = message("a", "u", "m");
  ASSERT_TRUE(risk.may_publish(usual, 0));
  for (const Message& other :
       {message("b", "u", "m"), message("a", "v", "m"), message("a", "u", "mm")}) {
    ASSERT_TRUE(risk.may_publish(usual, 0));
    EXPECT_TRUE(risk.may_publish(usual, 1));
    EXPECT_FALSE(risk.may_publish(other, 2));
    EXPECT_TRUE(risk.may_publish(other, 0));
    EXPECT_FALSE(risk.may_publish(usual, 1));
    EXPECT_TRUE(risk.may_publish(usual, 0));
    EXPECT_TRUE(risk.may_publish(other, 1));
  }
}

}  // namespace
}  // namespace warren::shovel
