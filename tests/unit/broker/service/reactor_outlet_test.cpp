#include "broker/service/reactor_outlet.h"

#include "tests/unit/broker/cluster/lane_fixture.h"

namespace warren::service {
namespace {

struct Sink final : GroupSink {
  void on_outcomes(std::span<const queue::CommandOutcome>) override {}
  void on_deliveries(std::vector<queue::Delivery> some) override {
    for (queue::Delivery& delivery : some) {
      events.push_back("delivered " + std::string(delivery.content.body));
      held.push_back(delivery.held);
    }
  }
  void on_consumer_cancelled(ConsumerNumber) override {}
  void on_holdings_refused(QueueId, std::span<const queue::Held>) override {}
  bool on_reply(std::uint64_t secret, const queue::Content* content) override {
    if (secret != 5) return false;
    replies.emplace_back(content == nullptr ? "asked" : content->body);
    return true;
  }
  void on_incarnation_lost() override {
    ++lost;
    if (when_lost) when_lost();
  }
  std::vector<std::string> replies, events;
  std::vector<queue::Held> held;
  int lost = 0;
  std::function<void()> when_lost;
};

class OutletTest : public cluster::LaneTest {
 protected:
  void open() {
    make_lanes();
    shared.emplace(*lanes, world, standing, [this](NodeId node, auto replies, auto taken) {
      carried.push_back({node, std::move(replies), std::move(taken)});
    });
    const auto define = [this](catalog::Command command, Done<catalog::Outcome> done) {
      defined.push_back(std::move(command));
      answer = std::move(done);
    };
    lanes->add_outlet(outlet.emplace(0, *shared, define, time_limit));
    tell_catalog();
    outlet->on_catalog(fixture.snapshot());
  }
  // And the turns that follow from it.
  template <typename What>
  void at_outlet(What what) {
    what(*outlet);
    reactor.run();
  }

  std::optional<LaneGroups::Shared> shared;
  std::optional<ReactorOutlet> outlet;
  const Milliseconds time_limit{1000};
  struct Carried {
    NodeId node;
    std::vector<peers::DirectReply> replies;
    peers::RepliesTaken taken;
  };
  std::vector<Carried> carried;
  std::vector<catalog::Command> defined;
  Done<catalog::Outcome> answer;
};

TEST_F(OutletTest, DefinitionIsAnsweredOnceItsIndexIsAppliedHere) {
  open();
  std::optional<Result<catalog::Outcome>> told;
  at_outlet([&](ReactorOutlet& d) {
    d.definitions().define(catalog::DeleteQueue{QueueId(9)},
                           [&](Result<catalog::Outcome> r) { told = r; });
  });
  ASSERT_EQ(defined.size(), 1u);
  at_outlet([&](ReactorOutlet&) {
    catalog::Outcome outcome;
    outcome.index = CatalogIndex(fixture.index().value + 1);
    answer(outcome);
  });
  EXPECT_FALSE(told) << "a publish right after it would be routed by the catalog before";
  fixture.declare("next");
  at_outlet([&](ReactorOutlet& d) { d.on_catalog(fixture.snapshot()); });
  ASSERT_TRUE(told);
  EXPECT_TRUE(*told);
}

TEST_F(OutletTest, DefinitionThatIsNotAppliedHereInTimeIs541) {
  open();
  std::vector<Result<catalog::Outcome>> told;
  at_outlet([&](ReactorOutlet& d) {
    d.definitions().define(catalog::DeleteQueue{QueueId(9)},
                           [&](Result<catalog::Outcome> r) { told.push_back(r); });
  });
  at_outlet([&](ReactorOutlet&) {
    catalog::Outcome outcome;
    outcome.index = CatalogIndex(fixture.index().value + 1);
    answer(outcome);
  });
  reactor.wait(time_limit);
  ASSERT_EQ(told.size(), 1u);
  ASSERT_FALSE(told[0]);
  EXPECT_EQ(told[0].error().code, ReplyCode::internal_error);
  fixture.declare("next");
  at_outlet([&](ReactorOutlet& d) { d.on_catalog(fixture.snapshot()); });
  EXPECT_EQ(told.size(), 1u) << "answered once";
}

TEST_F(OutletTest, DeletingWhatIsNotThereIsDone) {
  open();
  std::optional<Result<std::uint64_t>> told;
  at_outlet([&](ReactorOutlet& d) {
    d.definitions().delete_queue(QueueId(99), false, false,
                                 [&](Result<std::uint64_t> r) { told = r; });
  });
  ASSERT_TRUE(told && *told);
  EXPECT_EQ(**told, 0u);
  EXPECT_TRUE(defined.empty());
}

TEST_F(OutletTest, WithoutASessionADeletionIs541AndNothingIsDeleted) {
  QueueId queue = fixture.declare("q");
  open();
  std::optional<Result<std::uint64_t>> told;
  at_outlet([&](ReactorOutlet& d) {
    d.definitions().delete_queue(queue, false, false, [&](Result<std::uint64_t> r) { told = r; });
  });
  ASSERT_TRUE(told);
  EXPECT_EQ(told->error().code, ReplyCode::internal_error);
  EXPECT_TRUE(defined.empty());
}

TEST_F(OutletTest, OneThatClosesAnotherWhenTheIncarnationIsLostHarmsNobody) {
  open();
  Sink first, second;
  at_outlet([&](ReactorOutlet& d) {
    d.groups().open(&first);
    std::uint64_t other = d.groups().open(&second);
    first.when_lost = [&d, other] { d.groups().close(other, [] {}); };
    d.on_life_lost();
  });
  EXPECT_EQ(first.lost, 1);
  EXPECT_EQ(second.lost, 0);
}

// The queue's leader and the channel are on one reactor.
class NearQueue : public OutletTest {
 protected:
  NearQueue() {
    catalog::DeclareQueue declare;
    declare.vhost = "/";
    declare.name = "near";
    declare.exclusive = true;
    declare.node = NodeId(1);
    declare.incarnation = fixture.incarnation();
    queue = fixture.run(declare).queue;
    group = fixture.snapshot()->queue(queue)->group;
    open();
    begin();
  }
  void publish(ReactorOutlet& d, std::string_view body) {
    const Bytes octets = Bytes::copy_of(body);
    queue::Publish publish;
    publish.origin.channel = channel;
    publish.queues.push_back(queue);
    publish.content = {octets.owner(), {}, {}, {}, octets.view()};
    std::vector<queue::ClientCommand> commands;
    commands.push_back(std::move(publish));
    d.groups().submit(group, std::move(commands));
  }

  Sink sink;
  QueueId queue;
  GroupId group;
  std::uint64_t channel = 0;
};

TEST_F(NearQueue, AnswersThatSomethingIsBackComeBehindWhatWasHandedOutBefore) {
  at_outlet([this](ReactorOutlet& d) {
    channel = d.groups().open(&sink);
    queue::Consumer consumer;
    consumer.queue = queue;
    consumer.channel = channel;
    d.groups().ask(group, queue_group::Consume{consumer},
                   [this](const Result<ConsumerNumber>& number) {
                     sink.events.push_back(number ? "consumes" : number.error().text);
                   });
  });
  at_outlet([this](ReactorOutlet& d) { publish(d, "a"); });
  ASSERT_EQ(sink.events, (std::vector<std::string>{"consumes", "delivered a"}));
  at_outlet([this](ReactorOutlet& d) {
    publish(d, "b");
    // The lane's turn has handed out "b" by then, and the sink has not seen it.
    reactor.at_turn_end([this, &d] {
      d.groups().ask(group, queue_group::GiveBack{{queue, {sink.held.at(0)}, {}}},
                     [this](const auto&) { sink.events.push_back("back"); });
    });
  });
  EXPECT_EQ(sink.events, (std::vector<std::string>{"consumes", "delivered a", "delivered b", "back",
                                                   "delivered a"}));
}

class Replies : public OutletTest {
 protected:
  Replies() { open(); }
  peers::DirectReply reply_to(NodeId node, std::string_view body,
                              Incarnation life = Incarnation(50)) {
    const Bytes octets = Bytes::copy_of(body);
    return {{{node, life}, 1, 5}, queue::Content{octets.owner(), {}, {}, {}, octets.view()}};
  }
  void send(peers::DirectReply reply) {
    outlet->groups().reply(std::move(reply), [this](bool taken) { answers.push_back(taken); });
  }
  std::vector<bool> answers;
};

TEST_F(Replies, OfOneTurnGoTogetherAndTheNextWhenThoseAreThere) {
  at_outlet([&](ReactorOutlet&) {
    for (const char* body : {"a", "b", "c"})
      send(reply_to(NodeId(2), body));
  });
  ASSERT_EQ(carried.size(), 1u);
  ASSERT_EQ(carried[0].replies.size(), 3u);
  EXPECT_EQ(carried[0].replies[2].content->body, "c");
  at_outlet([&](ReactorOutlet&) { send(reply_to(NodeId(2), "d")); });
  at_outlet([&](ReactorOutlet&) { send(reply_to(NodeId(2), "e")); });
  EXPECT_EQ(carried.size(), 1u) << "one batch after the other: replies keep their order";
  at_outlet([&](ReactorOutlet&) { carried[0].taken({true, false, true}); });
  EXPECT_EQ(answers, (std::vector{true, false, true}));
  ASSERT_EQ(carried.size(), 2u);
  EXPECT_EQ(carried[1].replies.size(), 2u);
  at_outlet([&](ReactorOutlet&) { carried[1].taken({}); });  // it did not arrive
  EXPECT_EQ(answers, (std::vector{true, false, true, false, false}));
}

TEST_F(Replies, ToOneNodeWaitForNoOther) {
  at_outlet([&](ReactorOutlet&) {
    send(reply_to(NodeId(2), "a"));
    send(reply_to(NodeId(3), "b"));
  });
  ASSERT_EQ(carried.size(), 2u);
  at_outlet([&](ReactorOutlet&) { send(reply_to(NodeId(1), "home")); });
  at_outlet([&](ReactorOutlet&) { send(reply_to(NodeId(1), "again")); });
  EXPECT_EQ(carried.size(), 4u) << "what stays at home keeps its order by itself";
}

TEST_F(Replies, AreNotKeptWithoutBound) {
  const std::string large(3u << 20, 'x');
  at_outlet([&](ReactorOutlet&) {
    for (int i = 0; i < 3; ++i)
      send(reply_to(NodeId(2), large));
    send(reply_to(NodeId(3), std::string(9u << 20, 'x')));
  });
  EXPECT_EQ(answers, (std::vector{false, false}));
  ASSERT_EQ(carried.size(), 2u);
  EXPECT_EQ(carried[1].replies.size(), 1u) << "one alone may be larger";
  at_outlet([&](ReactorOutlet&) { carried[0].taken({true}); });
  at_outlet([&](ReactorOutlet&) { send(reply_to(NodeId(2), large)); });
  EXPECT_EQ(carried.size(), 3u) << "what was decided is not counted any more";
}

TEST_F(Replies, ToALifeThatIsOverAreNotSent) {
  at_outlet([&](ReactorOutlet&) {
    send(reply_to(NodeId(9), "nobody"));
    send(reply_to(NodeId(1), "before", Incarnation(1)));
    send(reply_to(NodeId(1), "now", fixture.incarnation()));
  });
  EXPECT_EQ(answers, (std::vector{false, false}));
  ASSERT_EQ(carried.size(), 1u);
  EXPECT_EQ(carried[0].replies.at(0).content->body, "now");
}

TEST_F(Replies, AreHandedToTheirChannel) {
  Sink sink;
  std::uint64_t key = 0;
  std::vector<bool> taken;
  at_outlet([&](ReactorOutlet& d) {
    key = d.groups().open(&sink);
    peers::DirectReply reply = reply_to(NodeId(1), "hello");
    reply.to.channel = key;
    taken.push_back(d.groups().on_reply(reply));
    reply.content.reset();
    taken.push_back(d.groups().on_reply(reply));
    reply.to.secret = 6;
    taken.push_back(d.groups().on_reply(reply));
    reply.to.channel = key + 1;
    taken.push_back(d.groups().on_reply(reply));
    reply.to.channel = 0;
    taken.push_back(d.groups().on_reply(reply));
    d.groups().close(key, [] {});
    taken.push_back(d.groups().on_reply({{{}, key, 5}, std::nullopt}));
  });
  EXPECT_EQ(taken, (std::vector{true, true, false, false, false, false}));
  EXPECT_EQ(sink.replies, (std::vector<std::string>{"hello", "asked"}));
}

}  // namespace
}  // namespace warren::service
