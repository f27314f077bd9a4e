#include "broker/service/publish/retry_token.h"

#include <gtest/gtest.h>

namespace warren::service {
namespace {

using QueueNumbers = std::vector<std::uint64_t>;

QueueKey number_as_key(QueueId queue) {
  return queue.value;
}

// Odd and even queues are in different groups.
Destinations route_to(const QueueNumbers& queues) {
  Destinations to{.found = true};
  for (const std::uint64_t queue : queues)
    to.add(GroupId(1 + queue % 2), QueueId(queue));
  return to;
}

QueueNumbers retried(const RetryToken& token, const QueueNumbers& routed) {
  Destinations to = route_to(routed);
  RetryToken::decode(token.encode()).value().narrow(to, number_as_key);
  QueueNumbers queues;
  for (const Target& target : to.groups) {
    EXPECT_FALSE(target.queues.empty());
    for (const QueueId queue : target.queues)
      queues.push_back(queue.value);
  }
  std::ranges::sort(queues);
  return queues;
}

TEST(RetryToken, ARetryGoesOnlyToTheQueuesThatRefused) {
  RetryToken token;
  const Destinations to = route_to({1, 2, 3, 4, 5});
  token.add(to.groups[0], queue::refusal_bit(QueueId(1)) | queue::refusal_bit(QueueId(5)),
            number_as_key);
  token.add(to.groups[1], 0, number_as_key);
  token.sort();
  EXPECT_EQ(retried(token, {1, 2, 3, 4, 5}), (QueueNumbers{1, 5}));
  EXPECT_EQ(retried(token, {1, 3, 5, 6}), (QueueNumbers{1, 5}));
}

TEST(RetryToken, AnotherQueueMayTakeThePlaceOfOneThatIsNoLongerRouted) {
  const RetryToken token{.refused = {1, 2}, .accepted = {3}};
  EXPECT_EQ(retried(token, {2, 3, 4}), (QueueNumbers{2, 4}));
  EXPECT_EQ(retried(token, {3}), QueueNumbers());
}

TEST(RetryToken, AMessageThatNoQueueHasIsRoutedAnew) {
  const RetryToken token{.refused = {1}};
  EXPECT_EQ(token.encode(), "");
  EXPECT_EQ(retried(token, {1, 2}), (QueueNumbers{1, 2}));
}

TEST(RetryToken, MalformedBytesAreRefused) {
  const std::string good = RetryToken{.refused = {1, 2}, .accepted = {3}}.encode();
  EXPECT_FALSE(RetryToken::decode(good.substr(0, 3)));
  EXPECT_FALSE(RetryToken::decode(good.substr(0, 12)));
  EXPECT_FALSE(RetryToken::decode(good + "x"));
  EXPECT_FALSE(RetryToken::decode(std::string(12, '\0')));
}

TEST(RetryToken, QueuesWithTheSameRefusalBitGetCommandsOfTheirOwn) {
  Destinations to = route_to({1, 3, 123, 245, 125, 62});
  EXPECT_FALSE(has_distinct_refusal_bits(to));
  split_by_refusal_bit(to);
  EXPECT_TRUE(has_distinct_refusal_bits(to));
  const std::vector<Target> expected{{GroupId(2), {QueueId(1), QueueId(3)}, 0},
                                     {GroupId(2), {QueueId(123), QueueId(125)}, 1},
                                     {GroupId(2), {QueueId(245)}, 2},
                                     {GroupId(1), {QueueId(62)}, 0}};
  EXPECT_TRUE(std::ranges::equal(to.groups, expected));
}

}  // namespace
}  // namespace warren::service
