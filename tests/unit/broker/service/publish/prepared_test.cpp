#include "broker/service/publish/prepared.h"
#include "broker/catalog/level_6.h"

#include <gmock/gmock.h>

#include "tests/unit/broker/protocols/amqp091/fixture.h"

namespace warren::amqp091 {
namespace {

using queue::OutcomeCode;
using queue::PrepareStep;

amqp::BasicProperties with(std::initializer_list<amqp::Field> headers) {
  amqp::BasicProperties properties;
  properties.headers = amqp::FieldTable(headers);
  return properties;
}

Result<queue::Preparation> preparation_in(const amqp::BasicProperties& properties,
                                          bool has_body = false,
                                          catalog::Level level = catalog::level_6) {
  const std::string raw = amqp::encode_properties(properties);
  return service::preparation_of(amqp::scan_properties(raw).value(), has_body, level);
}

TEST(Preparation, IsWhatTheHeadersSay) {
  EXPECT_FALSE(preparation_in(with({{"x-prepare-timeout", std::int32_t{5}}})).value());
  const auto prepare = preparation_in(with({{"x-prepare-id", "order 7"}})).value();
  EXPECT_EQ(prepare.step, PrepareStep::prepare);
  EXPECT_EQ(prepare.timeout_ms, 6000u);
  EXPECT_FALSE(prepare.asks);
  const auto commit = preparation_in(with({{"x-commit-id", "order 7"}})).value();
  EXPECT_EQ(commit.step, PrepareStep::commit);
  EXPECT_EQ(commit.id, prepare.id);
  const auto roll_back = preparation_in(with({{"x-rollback-id", "order 8"}})).value();
  EXPECT_EQ(roll_back.step, PrepareStep::roll_back);
  EXPECT_NE(roll_back.id, prepare.id);
  amqp::BasicProperties asking =
      with({{"x-prepare-id", "a"}, {"x-prepare-timeout", std::int64_t{86'400'000}}});
  asking.reply_to = "answers";
  EXPECT_TRUE(preparation_in(asking)->asks);
  EXPECT_EQ(preparation_in(asking)->timeout_ms, 86'400'000u);
}

TEST(Preparation, WithABodyADecisionMayBeData) {
  const amqp::Field commit{"x-commit-id", "9fceb02"};
  EXPECT_TRUE(preparation_in(with({commit}), true)->may_be_data);
  EXPECT_FALSE(preparation_in(with({commit}), false)->may_be_data);
  EXPECT_FALSE(preparation_in(with({commit}), true, catalog::Level(5))->may_be_data);
  EXPECT_FALSE(preparation_in(with({{"x-commit-id", std::int32_t{7}}}), true).value());
  EXPECT_FALSE(preparation_in(with({commit, {"x-rollback-id", "r"}}), true).value());
  EXPECT_EQ(preparation_in(with({commit, {"x-prepare-id", "a"}}), true)->step,
            PrepareStep::prepare);
}

TEST(Preparation, StaysUntilItIsDecidedUnlessItsPublisherSaysOtherwise) {
  const amqp::Field prepare{"x-prepare-id", "a"};
  EXPECT_TRUE(preparation_in(with({prepare}))->is_kept);
  EXPECT_FALSE(preparation_in(with({prepare}), true, catalog::Level(5))->is_kept);
  EXPECT_FALSE(preparation_in(with({prepare, {"x-prepare-discard", true}}))->is_kept);
  EXPECT_FALSE(preparation_in(with({prepare, {"x-prepare-discard", "true"}}))->is_kept);
}

class Prepared : public FrontendTest {
 protected:
  void open(Client& client) {
    client.open();
    client.declare(1, "q");
    client.send(1, amqp::ConfirmSelect{});
    client.expect<amqp::ConfirmSelectOk>(1);
  }
  void answer(OutcomeCode code) {
    door_.run([&] { door_.publish_outcome = code; });
  }
};

TEST_F(Prepared, WrongHeadersAreRefusedInWords) {
  struct Case {
    amqp::BasicProperties properties;
    std::string_view text;
  };
  const std::vector<Case> cases{
      {with({{"x-prepare-id", std::int32_t{5}}}),
       "invalid header 'x-prepare-id': a string of 1 to 255 bytes is expected, not the value '5' "
       "of type 'signedint'"},
      {with({{"x-commit-id", ""}}), "invalid header 'x-commit-id': a string of 1 to 255 bytes"},
      {with({{"x-rollback-id", std::string(256, 'x')}}), "invalid header 'x-rollback-id'"},
      {with({{"x-prepare-id", "a"}, {"x-commit-id", "a"}}), "a message may have only one of"},
      {with({{"x-prepare-id", "a"}, {"x-prepare-timeout", std::int32_t{0}}}),
       "invalid header 'x-prepare-timeout': a number of milliseconds up to a day is expected"},
      {with({{"x-prepare-id", "a"}, {"x-prepare-timeout", "5"}}), "of type 'longstr'"},
  };
  Client client(port());
  client.open();
  for (const Case& one : cases) {
    client.publish(1, "", "q", "", false, one.properties);
    const auto closed = client.expect<amqp::ChannelClose>(1);
    EXPECT_EQ(closed.reply_code, 406);
    EXPECT_THAT(closed.reply_text, testing::HasSubstr(one.text));
    client.send(1, amqp::ChannelCloseOk{});
    client.open_channel(1);
  }
}

// Who publishes again what it was given does not prepare it again.
TEST_F(Prepared, IsKeptWithItsIdByAnotherName) {
  Client client(port());
  client.open();
  client.declare(1, "q");
  client.publish(1, "", "q", "x", false,
                 with({{"x-prepare-id", "a"}, {"x-delay", std::int32_t{50}}, {"mine", "b"}}));
  client.publish(1, "", "q", "", false, with({{"x-commit-id", "a"}}));
  client.sync(1);
  door_.run([&] {
    ASSERT_EQ(door_.publishes.size(), 2u);
    const queue::Publish& prepared = door_.publishes[0];
    EXPECT_EQ(prepared.preparation.step, PrepareStep::prepare);
    EXPECT_EQ(prepared.delay_ms, 51u) << "50 ms, and the margin for rounding";
    const auto kept = amqp::decode_properties(prepared.content.properties);
    ASSERT_TRUE(kept && kept->headers);
    EXPECT_FALSE(kept->headers->contains("x-prepare-id"));
    EXPECT_EQ(kept->headers->as_string("x-prepared-id"), "a");
    EXPECT_EQ(kept->headers->as_integer("x-delay"), -50);
    EXPECT_EQ(kept->headers->as_string("mine"), "b");
    EXPECT_EQ(door_.publishes[1].preparation.step, PrepareStep::commit);
    EXPECT_EQ(door_.publishes[1].preparation.id, prepared.preparation.id);
  });
}

TEST_F(Prepared, ACommitOfWhatNoQueueHasIsNacked) {
  Client client(port());
  open(client);
  answer(OutcomeCode::not_prepared);
  client.publish(1, "", "q", "", false, with({{"x-commit-id", "a"}}));
  EXPECT_EQ(client.expect<amqp::BasicNack>(1).delivery_tag, 1u);
  answer(OutcomeCode::ok);
  client.publish(1, "", "q", "", false, with({{"x-commit-id", "a"}}));
  EXPECT_EQ(client.expect<amqp::BasicAck>(1).delivery_tag, 2u);
  client.publish(1, "", "nowhere", "", false, with({{"x-commit-id", "a"}}));
  EXPECT_EQ(client.expect<amqp::BasicNack>(1).delivery_tag, 3u);
  client.publish(1, "", "nowhere", "", false, with({{"x-rollback-id", "a"}}));
  EXPECT_EQ(client.expect<amqp::BasicAck>(1).delivery_tag, 4u);
}

// The queue publishes its question through the default exchange.
TEST_F(Prepared, WhoIsToBeAskedMustHaveBeenAllowedToAsk) {
  door_.run([&] { door_.apply(catalog::PutUser{"limited", "x", "x", {}}); });
  door_.run([&] { door_.apply(catalog::PutPermission{"/", "limited", "", "^amq.fanout", ""}); });
  Client client(port());
  client.open(0, "limited");
  amqp::BasicProperties properties = with({{"x-prepare-id", "a"}});
  client.publish(1, "amq.fanout", "", "x", false, properties);
  client.sync(1);
  properties.reply_to = "somebody";
  client.publish(1, "amq.fanout", "", "x", false, properties);
  client.expect_close(
      1, 403,
      "ACCESS_REFUSED - write access to exchange 'amq.default' in vhost '/' refused "
      "for user 'limited'");
}

}  // namespace
}  // namespace warren::amqp091
