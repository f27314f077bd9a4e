#include "broker/amqp_client/amqp10_link.h"

#include <gtest/gtest.h>

#include <vector>

namespace warren::amqp_client {
namespace {

using amqp10::Disposition;
using amqp10::Flow;
using amqp10::Role;
using amqp10::Transfer;

class Amqp10LinkTest : public testing::Test {
 protected:
  void attach(Role role) {
    link_.emplace(
        frames_, Amqp10Link::Options{.role = role, .address = "a"},
        Amqp10Link::Handlers{[this](const DeliveryPart&) { return takes_parts_; },
                             [this](const Settlement& range) { settled_.push_back(range); }});
    feed(amqp10::Begin{.incoming_window = 3});
    feed(amqp10::Attach{.source = amqp10::Source{},
                        .target = amqp10::Target{},
                        .initial_delivery_count = UINT32_MAX});
  }

  // Returns "ok", "wait" or the error.
  std::string feed(const auto& performative) {
    std::string bytes;
    amqp10::Writer writer(bytes);
    amqp10::encode(writer, performative);
    const auto handled = link_->handle({.performative = amqp10::Value::of(bytes)});
    return !handled ? handled.error() : *handled ? "ok" : "wait";
  }

  // Empties the output, and returns its last frame.
  template <typename Performative>
  Performative written() {
    const std::string bytes = output_.to_string();
    output_.consume(bytes.size());
    amqp10::Value last;
    for (std::string_view unread = bytes; !unread.empty();)
      last = amqp10::read_frame(unread, UINT32_MAX).value().value().performative;
    return amqp10::decode<Performative>(last).value();
  }

  int send_all() {
    int count = 0;
    for (; link_->can_send(); ++count)
      link_->begin_frame(0, false);
    return count;
  }

  amqp::OutputBuffer output_;
  amqp10::FrameWriter frames_{output_};
  std::optional<Amqp10Link> link_;
  std::vector<Settlement> settled_;
  bool takes_parts_ = true;
};

TEST_F(Amqp10LinkTest, TransfersInFlightCountAgainstTheWindowAndTheCredit) {
  attach(Role::sender);
  EXPECT_EQ(send_all(), 0);
  feed(Flow{.incoming_window = 3, .handle = 0, .link_credit = 5});
  EXPECT_EQ(send_all(), 3);
  EXPECT_FALSE(link_->is_blocked());
  feed(Flow{.next_incoming_id = 1, .incoming_window = 0});
  EXPECT_FALSE(link_->can_send());
  EXPECT_TRUE(link_->is_blocked());
  feed(Flow{.incoming_window = 99, .handle = 0, .delivery_count = 1, .link_credit = 3});
  EXPECT_EQ(send_all(), 1);
}

TEST_F(Amqp10LinkTest, ReportsOnlyFinalOutcomesOfMessagesThatWereSent) {
  attach(Role::sender);
  feed(Flow{.incoming_window = 3, .handle = 0, .link_credit = 3});
  send_all();
  feed(Disposition{Role::receiver, 0, 2, false, {amqp10::Outcome::received}});
  feed(Disposition{Role::receiver, 3, 9, true, {amqp10::Outcome::accepted}});
  feed(Disposition{Role::receiver, 1, 1u << 30, true, {amqp10::Outcome::accepted}});
  feed(Disposition{Role::receiver, UINT32_MAX, 0, false, {amqp10::Outcome::released}});
  EXPECT_EQ(settled_, (std::vector<Settlement>{{2, 3, true}, {1, 1, false}}));
  EXPECT_TRUE(written<Disposition>().settled);
}

TEST_F(Amqp10LinkTest, ADrainUsesUpTheCredit) {
  attach(Role::sender);
  feed(Flow{.incoming_window = 3, .handle = 0, .link_credit = 5, .drain = true});
  link_->answer_drain();
  EXPECT_EQ(written<Flow>().delivery_count, 5u);
  EXPECT_FALSE(link_->can_send());
}

TEST_F(Amqp10LinkTest, SendsCreditOnceItDoublesAndAcceptsInRanges) {
  attach(Role::receiver);
  link_->allow(3);
  EXPECT_EQ(written<Flow>().link_credit, 3u);
  feed(Transfer{.delivery_id = UINT32_MAX});
  link_->allow(4);
  EXPECT_TRUE(output_.empty());
  feed(Transfer{.delivery_id = 0});
  const auto flow = written<Flow>();
  EXPECT_EQ(flow.delivery_count, 1u);
  EXPECT_EQ(flow.link_credit, 2u);
  link_->accept(0, true);
  EXPECT_EQ(written<Disposition>().first, UINT32_MAX);
}

TEST_F(Amqp10LinkTest, AFurtherReceiverIgnoresLateDeliveriesAndNoticesADrain) {
  attach(Role::receiver);
  link_->detach();
  takes_parts_ = false;
  EXPECT_EQ(feed(Transfer{.delivery_id = 0}), "ok");
  EXPECT_TRUE(link_->is_detaching());
  EXPECT_EQ(feed(amqp10::Detach{.closed = true}), "ok");
  link_->attach_receiver({.role = Role::receiver, .address = "b", .drains = true}, "name");
  EXPECT_EQ(written<amqp10::Attach>().handle, 1u);
  feed(amqp10::Attach{.source = amqp10::Source{}, .initial_delivery_count = 7});
  link_->allow(3);
  EXPECT_TRUE(written<Flow>().drain);
  EXPECT_FALSE(link_->is_drained());
  feed(Flow{.handle = 1, .delivery_count = 10, .link_credit = 0, .drain = true});
  EXPECT_TRUE(link_->is_drained());
}

TEST_F(Amqp10LinkTest, OnlyACompleteAndHandledMessageUsesCredit) {
  attach(Role::receiver);
  link_->allow(1);
  feed(Transfer{.delivery_id = 0, .more = true});
  feed(Transfer{.more = true, .aborted = true});
  EXPECT_EQ(written<Flow>().delivery_count, 0u);
  takes_parts_ = false;
  EXPECT_EQ(feed(Transfer{.delivery_id = 1}), "wait");
  takes_parts_ = true;
  EXPECT_EQ(feed(Transfer{.delivery_id = 1}), "ok");
  EXPECT_EQ(feed(Transfer{.delivery_id = 2}), "the broker sent a message without credit");
}

TEST_F(Amqp10LinkTest, FailsWithTheReason) {
  attach(Role::receiver);
  link_->allow(1);
  EXPECT_TRUE(feed(Transfer{}).contains("delivery-id"));
  EXPECT_TRUE(feed(Transfer{.delivery_id = 0, .message_format = 1}).contains("format"));
  const amqp10::Attach at_most_once{.snd_settle_mode = amqp10::SenderSettleMode::settled,
                                    .source = amqp10::Source{}};
  EXPECT_TRUE(feed(at_most_once).contains("only settled"));
  EXPECT_EQ(feed(amqp10::Open{}), "the broker sent an unexpected frame");
  EXPECT_EQ(feed(amqp10::Detach{.error = amqp10::AmqpError{"a:b", "c"}}), "a:b: c");
  EXPECT_EQ(feed(amqp10::End{}), "the broker ended the session");
}

}  // namespace
}  // namespace warren::amqp_client
