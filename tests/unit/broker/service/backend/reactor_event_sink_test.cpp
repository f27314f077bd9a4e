#include "broker/service/backend/reactor_event_sink.h"

#include "tests/unit/broker/cluster/lane/lane_fixture.h"

namespace warren::service {
namespace {

using enum peers::ReplyStatus;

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
  peers::ReplyStatus on_reply(std::uint64_t secret, const queue::Content* content) override {
    if (secret != 5) return peers::ReplyStatus::refused;
    replies.emplace_back(content == nullptr ? "asked" : content->body);
    return peers::ReplyStatus::taken;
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

class ReactorEventSinkTest : public cluster::LaneTest {
 protected:
  void open() {
    make_lanes();
    shared.emplace(*lanes, world, node_status, [this](NodeId node, auto replies, auto done) {
      carried.push_back({node, std::move(replies), std::move(done)});
    });
    const auto define = [this](catalog::Command command, Done<catalog::Outcome> done) {
      defined.push_back(std::move(command));
      answer = std::move(done);
    };
    lanes->add_sink(sink.emplace(0, *shared, define, time_limit));
    tell_catalog();
    sink->on_catalog(fixture.snapshot());
  }
  // And the turns that follow from it.
  template <typename What>
  void at_sink(What what) {
    what(*sink);
    reactor.run();
  }

  std::optional<LaneGroups::Shared> shared;
  std::optional<ReactorEventSink> sink;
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

TEST_F(ReactorEventSinkTest, DefinitionIsAnsweredOnceItsIndexIsAppliedHere) {
  open();
  std::optional<Result<catalog::Outcome>> told;
  at_sink([&](ReactorEventSink& d) {
    d.definitions().define(catalog::DeleteQueue{QueueId(9)},
                           [&](Result<catalog::Outcome> r) { told = r; });
  });
  ASSERT_EQ(defined.size(), 1u);
  at_sink([&](ReactorEventSink&) {
    catalog::Outcome outcome;
    outcome.index = CatalogIndex(fixture.index().value + 1);
    answer(outcome);
  });
  EXPECT_FALSE(told) << "a publish right after it would be routed by the catalog before";
  fixture.declare("next");
  at_sink([&](ReactorEventSink& d) { d.on_catalog(fixture.snapshot()); });
  ASSERT_TRUE(told);
  EXPECT_TRUE(*told);
}

TEST_F(ReactorEventSinkTest, DefinitionThatIsNotAppliedHereInTimeIs541) {
  open();
  std::vector<Result<catalog::Outcome>> told;
  at_sink([&](ReactorEventSink& d) {
    d.definitions().define(catalog::DeleteQueue{QueueId(9)},
                           [&](Result<catalog::Outcome> r) { told.push_back(r); });
  });
  at_sink([&](ReactorEventSink&) {
    catalog::Outcome outcome;
    outcome.index = CatalogIndex(fixture.index().value + 1);
    answer(outcome);
  });
  reactor.wait(time_limit);
  ASSERT_EQ(told.size(), 1u);
  ASSERT_FALSE(told[0]);
  EXPECT_EQ(told[0].error().code, ReplyCode::internal_error);
  fixture.declare("next");
  at_sink([&](ReactorEventSink& d) { d.on_catalog(fixture.snapshot()); });
  EXPECT_EQ(told.size(), 1u) << "answered once";
}

// Its work is a pointer, through which it reports the group.
struct GroupReporter final : PartWorker {
  void take(GroupId source, std::any work) override { *std::any_cast<GroupId*>(work) = source; }
};

TEST_F(ReactorEventSinkTest, TheWorkOfAReplicatedPartReachesItsWorker) {
  open();
  const queue::PartId part{7};
  sink->add_worker({{part}, [](const PartWorker::Ports&) -> std::unique_ptr<PartWorker> {
                      return std::make_unique<GroupReporter>();
                    }});
  GroupId reported;
  sink->on_event(GroupId(3), queue_group::PartWorkDue{part, &reported});
  EXPECT_EQ(reported, GroupId(3));
}

TEST_F(ReactorEventSinkTest, DeletingWhatIsNotThereIsDone) {
  open();
  std::optional<Result<std::uint64_t>> told;
  at_sink([&](ReactorEventSink& d) {
    d.definitions().delete_queue(QueueId(99), false, false,
                                 [&](Result<std::uint64_t> r) { told = r; });
  });
  ASSERT_TRUE(told && *told);
  EXPECT_EQ(**told, 0u);
  EXPECT_TRUE(defined.empty());
}

TEST_F(ReactorEventSinkTest, WithoutASessionADeletionIs541AndNothingIsDeleted) {
  QueueId queue = fixture.declare("q");
  open();
  std::optional<Result<std::uint64_t>> told;
  at_sink([&](ReactorEventSink& d) {
    d.definitions().delete_queue(queue, false, false, [&](Result<std::uint64_t> r) { told = r; });
  });
  ASSERT_TRUE(told);
  EXPECT_EQ(told->error().code, ReplyCode::internal_error);
  EXPECT_TRUE(defined.empty());
}

TEST_F(ReactorEventSinkTest, OneThatClosesAnotherWhenTheIncarnationIsLostHarmsNobody) {
  open();
  Sink first, second;
  at_sink([&](ReactorEventSink& d) {
    d.groups().open(&first);
    std::uint64_t other = d.groups().open(&second);
    first.when_lost = [&d, other] { d.groups().close(other, [](const auto&) {}); };
    d.on_incarnation_ended();
  });
  EXPECT_EQ(first.lost, 1);
  EXPECT_EQ(second.lost, 0);
}

// The queue's leader and the channel are on one reactor.
class NearQueue : public ReactorEventSinkTest {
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
  void publish(ReactorEventSink& d, std::string_view body) {
    const Bytes bytes = Bytes::copy_of(body);
    queue::Publish publish;
    publish.origin.channel = channel;
    publish.queues.push_back(queue);
    publish.content = {bytes.owner(), {}, {}, {}, bytes.view()};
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
  at_sink([this](ReactorEventSink& d) {
    channel = d.groups().open(&sink);
    queue::Consumer consumer;
    consumer.queue = queue;
    consumer.channel = channel;
    d.groups().ask(group, queue_group::Consume{consumer},
                   [this](const Result<ConsumerNumber>& number) {
                     sink.events.push_back(number ? "consumes" : number.error().text);
                   });
  });
  at_sink([this](ReactorEventSink& d) { publish(d, "a"); });
  ASSERT_EQ(sink.events, (std::vector<std::string>{"consumes", "delivered a"}));
  at_sink([this](ReactorEventSink& d) {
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

TEST_F(NearQueue, ACloseFailsIfTheLeaderRefusesItsMessagesMeanwhile) {
  std::optional<Result<void>> closed;
  at_sink([&](ReactorEventSink& d) {
    channel = d.groups().open(&sink);
    publish(d, "a");
    d.groups().close(channel, [&](const Result<void>& result) { closed = result; });
    queue_group::Notifications notifications;
    notifications.items.push_back({channel, queue_group::notification::Refused{queue, {}}});
    d.on_notifications(0, 0, std::move(notifications));
  });
  ASSERT_TRUE(closed);
  ASSERT_FALSE(*closed);
  EXPECT_EQ(closed->error().code, ReplyCode::internal_error);
}

class Replies : public ReactorEventSinkTest {
 protected:
  Replies() { open(); }
  peers::DirectReply reply_to(NodeId node, std::string_view body,
                              Incarnation incarnation = Incarnation(50)) {
    const Bytes bytes = Bytes::copy_of(body);
    return {{{node, incarnation}, 1, 5}, queue::Content{bytes.owner(), {}, {}, {}, bytes.view()}};
  }
  void send(peers::DirectReply reply) {
    sink->groups().reply(std::move(reply), [this](bool arrived) { answers.push_back(arrived); });
  }
  std::vector<bool> answers;
};

TEST_F(Replies, OfOneTurnGoTogetherAndTheNextWhenThoseAreThere) {
  at_sink([&](ReactorEventSink&) {
    for (const char* body : {"a", "b", "c"})
      send(reply_to(NodeId(2), body));
  });
  ASSERT_EQ(carried.size(), 1u);
  ASSERT_EQ(carried[0].replies.size(), 3u);
  EXPECT_EQ(carried[0].replies[2].content->body, "c");
  at_sink([&](ReactorEventSink&) { send(reply_to(NodeId(2), "d")); });
  at_sink([&](ReactorEventSink&) { send(reply_to(NodeId(2), "e")); });
  EXPECT_EQ(carried.size(), 1u) << "one batch after the other: replies keep their order";
  at_sink([&](ReactorEventSink&) { carried[0].taken({taken, refused, taken}); });
  EXPECT_EQ(answers, (std::vector{true, false, true}));
  ASSERT_EQ(carried.size(), 2u);
  EXPECT_EQ(carried[1].replies.size(), 2u);
  at_sink([&](ReactorEventSink&) { carried[1].taken({}); });  // it did not arrive
  EXPECT_EQ(answers, (std::vector{true, false, true, false, false}));
}

TEST_F(Replies, ToOneNodeWaitForNoOther) {
  at_sink([&](ReactorEventSink&) {
    send(reply_to(NodeId(2), "a"));
    send(reply_to(NodeId(3), "b"));
  });
  ASSERT_EQ(carried.size(), 2u);
}

TEST_F(Replies, ThatAreLargeWaitForTheirBatch) {
  const std::string large(3u << 20, 'x');
  at_sink([&](ReactorEventSink&) {
    for (int i = 0; i < 3; ++i)
      send(reply_to(NodeId(2), large));
  });
  for (std::size_t i = 0; i < 3; ++i) {
    ASSERT_EQ(carried.size(), i + 1);
    EXPECT_EQ(carried[i].replies.size(), 1u);
    at_sink([&](ReactorEventSink&) { carried[i].taken({taken}); });
  }
  EXPECT_EQ(answers, (std::vector{true, true, true}));
}

TEST_F(Replies, ToABusyCallerAreSentAgainInOrderAndDelayNoOtherCaller) {
  at_sink([&](ReactorEventSink&) {
    for (const char* body : {"a", "b", "c"})
      send(reply_to(NodeId(2), body));
  });
  at_sink([&](ReactorEventSink&) {
    send(reply_to(NodeId(2), "d"));
    peers::DirectReply other = reply_to(NodeId(2), "other");
    other.to.channel = 2;
    send(other);
  });
  at_sink([&](ReactorEventSink&) { carried[0].taken({taken, busy, busy}); });
  ASSERT_EQ(carried.size(), 2u);
  ASSERT_EQ(carried[1].replies.size(), 1u);
  EXPECT_EQ(carried[1].replies[0].content->body, "other");
  at_sink([&](ReactorEventSink&) { carried[1].taken({taken}); });
  for (peers::ReplyStatus status : {busy, taken}) {
    reactor.wait(ReplySender::probe_interval);
    ASSERT_EQ(carried.back().replies.size(), 1u);
    EXPECT_FALSE(carried.back().replies[0].content) << "a probe";
    at_sink([&](ReactorEventSink&) { carried.back().taken({status}); });
  }
  ASSERT_EQ(carried.size(), 5u);
  std::string order;
  for (const peers::DirectReply& reply : carried[4].replies)
    order += reply.content->body;
  EXPECT_EQ(order, "bcd");
  EXPECT_EQ(answers, (std::vector{true, true}));
}

TEST_F(Replies, ToANodeThatDoesNotAnswerAreAllDropped) {
  at_sink([&](ReactorEventSink&) { send(reply_to(NodeId(2), "a")); });
  at_sink([&](ReactorEventSink&) { send(reply_to(NodeId(2), "b")); });
  at_sink([&](ReactorEventSink&) { carried[0].taken({}); });
  EXPECT_EQ(answers, (std::vector{false, false}));
  EXPECT_EQ(carried.size(), 1u);
}

TEST_F(Replies, ToALifeThatIsOverAreNotSent) {
  at_sink([&](ReactorEventSink&) {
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
  std::vector<peers::ReplyStatus> statuses;
  at_sink([&](ReactorEventSink& d) {
    key = d.groups().open(&sink);
    peers::DirectReply reply = reply_to(NodeId(1), "hello");
    reply.to.channel = key;
    statuses.push_back(d.groups().on_reply(reply));
    reply.content.reset();
    statuses.push_back(d.groups().on_reply(reply));
    reply.to.secret = 6;
    statuses.push_back(d.groups().on_reply(reply));
    reply.to.channel = key + 1;
    statuses.push_back(d.groups().on_reply(reply));
    reply.to.channel = 0;
    statuses.push_back(d.groups().on_reply(reply));
    d.groups().close(key, [](const auto&) {});
    statuses.push_back(d.groups().on_reply({{{}, key, 5}, std::nullopt}));
  });
  EXPECT_EQ(statuses, (std::vector{taken, taken, refused, refused, refused, refused}));
  EXPECT_EQ(sink.replies, (std::vector<std::string>{"hello", "asked"}));
}

}  // namespace
}  // namespace warren::service
