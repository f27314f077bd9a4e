// An operator's scans and changes of messages, between a session and a leader.
#include <map>
#include <string>

#include "broker/queue/state/invariants.h"
#include "tests/unit/broker/queue_group/link_fixture.h"

namespace warren::queue_group {
namespace {

class Scans : public Link {
 protected:
  void TearDown() override {
    EXPECT_EQ(leader.host->dispatcher().broken_invariant(), "");
    EXPECT_EQ(queue::broken_invariant(leader.state.machine()), "");
  }
  void use_queue(catalog::Arguments arguments) {
    q = fixture.declare("other", false, std::move(arguments));
    leader.set_catalog(fixture.snapshot(), {});
    client.set_catalog_index(fixture.index());
  }
  void use_retries() {
    use_queue(
        {{"x-delayed-retry-type", "longstr", "all"}, {"x-delayed-retry-min", "long", "5000"}});
  }
  void add(std::string_view body, std::uint64_t delay_ms = 0) {
    publish(body, 0, delay_ms);
    settle();
  }
  void fail_over() {
    leader.lead(Term(++term), now);
    client.connect(now);
  }
  void ask(ScanCursor cursor, ScanScope scope = ScanScope::all) {
    page.reset();
    client.ask(Scan{q, scope, cursor}, [this](Result<ScanPage> p) { page = *std::move(p); }, now);
    settle();
  }
  // Returns the bodies, each followed by ! if it is held and by ~ if it is delayed.
  std::string scan(ScanScope scope = ScanScope::all, ScanCursor cursor = {}) {
    std::string all;
    for (ask(cursor, scope);; ask({page->newest, *page->next}, scope)) {
      for (const ScannedMessage& message : page.value().messages) {
        const std::string body(message.delivery.content.body);
        found[body] = message;
        all += body + std::array{"", "!", "~"}[std::to_underlying(message.state)];
      }
      if (!page->next) return all;
    }
  }
  // REQUIRES: a scan has found that body.
  void submit(MessageAction action, const std::string& body) {
    const ScannedMessage& message = found.at(body);
    const MessageChange change{action, message.delivery.held.message, message.position.due};
    client.submit({ChangeMessage{{2, 1}, q, change}}, now);
  }
  ChangeResult last_result() {
    settle();
    EXPECT_EQ(outcomes.back().origin.channel, 2u);
    EXPECT_EQ(outcomes.back().outcome.code, OutcomeCode::ok);
    return static_cast<ChangeResult>(outcomes.back().outcome.value);
  }
  ChangeResult change(MessageAction action, const std::string& body) {
    submit(action, body);
    return last_result();
  }
  std::string delivered() const {
    std::string all;
    for (const Delivery& delivery : deliveries)
      all += std::string(delivery.content.body) + (delivery.redelivered ? "'" : "");
    return all;
  }

  using enum MessageAction;
  using enum ChangeResult;
  std::uint64_t term = 1;
  std::optional<ScanPage> page;
  std::map<std::string, ScannedMessage> found;
};

TEST_F(Scans, ShowEveryStateAndWriteNothing) {
  add("a");
  add("b");
  add("y", 9000);
  add("x", 8000);
  consume(1);
  const std::uint64_t entries = leader.last;
  EXPECT_EQ(scan(), "x~y~a!b");
  EXPECT_EQ(page->total, 4u);
  EXPECT_EQ(found["y"].due_wall_ms - found["x"].due_wall_ms, 1000u);
  EXPECT_EQ(scan(ScanScope::delayed), "x~y~");
  EXPECT_EQ(leader.last, entries);
  EXPECT_EQ(leader.host->dispatcher().counts(q).delayed_bytes, 2u);
}

TEST_F(Scans, ListRetriesAmongTheDelayedMessagesInPagesOfAnySize) {
  use_retries();
  add("r");
  add("s");
  for (const auto& [body, delay] : {std::pair("z", 6000), {"y", 5000}, {"x", 4000}})
    add(body, delay);
  consume(2);
  ack(deliveries[1], SettleKind::requeue_nack);
  ack(deliveries[0], SettleKind::requeue_nack);
  settle();
  for (const std::size_t size : {1, 2, 3, 100}) {
    leader.config.page_messages = size;
    fail_over();
    EXPECT_EQ(scan(ScanScope::delayed), "x~r~s~y~z~") << size;
    EXPECT_EQ(scan(), "x~y~z~r~s~") << size;
  }
  const QueueCounts counts = leader.host->dispatcher().counts(q);
  EXPECT_EQ(counts.delayed_bytes, 5u);
  EXPECT_EQ(counts.ready_bytes + counts.unacknowledged_bytes, 0u);
}

TEST_F(Scans, ContinueWithTheNextLeaderAndMissNothingThatBecomesDue) {
  add("x", 1000);
  add("y", 1000);
  add("a");
  leader.config.page_messages = 1;
  fail_over();
  ask({});
  const ScanCursor cursor{page->newest, *page->next};
  fail_over();
  add("n");
  now += 1s;
  settle();
  EXPECT_EQ(scan(ScanScope::all, cursor), "axy") << "n is newer than the scan";
}

TEST_F(Scans, LeaveHalfOfTheDiskReadsToConsumersHoweverManyRun) {
  for (int i = 0; i < 40; ++i)
    add("m");
  leader.config.cache_bytes = 0;
  fail_over();
  settle();
  leader.slow_disk = true;
  for (std::uint64_t from : {0, 10, 20})
    ask({EntryIndex(leader.last), {ScanPosition::Section::queued, {}, Ordinal(from)}});
  EXPECT_EQ(leader.reads.size(), leader.config.reads / 2);
  leader.slow_disk = false;
  settle();
  EXPECT_EQ(page.value().messages.size(), 20u);
}

TEST_F(Scans, CountAMessageWhoseEntryIsDamaged) {
  add("a");
  add("b");
  leader.config.cache_bytes = 0;
  fail_over();
  settle();
  leader.slow_disk = true;
  ask({});
  ASSERT_EQ(leader.reads.size(), 2u);
  leader.host->on_unreadable(leader.reads.front());
  leader.reads.erase(leader.reads.begin());
  leader.slow_disk = false;
  settle();
  EXPECT_EQ(page.value().messages.size(), 1u);
  EXPECT_EQ(page->unreadable, 1u);
}

using Changes = Scans;

TEST_F(Changes, SayWhatHappenedToEachMessage) {
  for (const char* body : {"a", "b", "c"})
    add(body);
  add("x", 9000);
  consume(1);
  scan();
  EXPECT_EQ(change(remove, "a"), held);
  EXPECT_EQ(change(cancel, "b"), not_delayed);
  EXPECT_EQ(change(deliver_now, "b"), not_delayed);
  EXPECT_EQ(change(remove, "b"), deleted);
  EXPECT_EQ(change(remove, "b"), gone);
  EXPECT_EQ(change(cancel, "x"), deleted);
  EXPECT_EQ(change(deliver_now, "x"), gone);
  EXPECT_FALSE(leader.state.machine().next_due());
  ack(deliveries[0]);
  EXPECT_EQ(change(remove, "a"), gone) << "the ack is earlier in the log";
  EXPECT_EQ(delivered(), "ac");
  EXPECT_EQ(leader.state.machine().live_entries().size(), 1u);
}

TEST_F(Changes, DeliverADelayedMessageAndARetryAtOnce) {
  use_retries();
  add("r");
  add("x", 9000);
  consume(5);
  ack(deliveries[0], SettleKind::requeue_nack);
  EXPECT_EQ(scan(), "x~r~");
  EXPECT_EQ(change(deliver_now, "x"), made_ready);
  EXPECT_EQ(change(deliver_now, "r"), made_ready);
  EXPECT_EQ(delivered(), "rxr'");
  EXPECT_EQ(change(cancel, "x"), held);
  now += 10s;
  settle();
  EXPECT_EQ(delivered(), "rxr'") << "nothing comes again at the old due times";
}

TEST_F(Changes, CancelARetry) {
  use_retries();
  add("r");
  consume(1);
  ack(deliveries[0], SettleKind::requeue_nack);
  scan();
  EXPECT_EQ(change(cancel, "r"), deleted);
  now += 10s;
  settle();
  EXPECT_EQ(delivered(), "r");
}

TEST_F(Changes, DeleteAMessageThatBecomesDueBeforeTheChangeIsApplied) {
  add("a");
  add("x", 100);
  consume(5);
  scan();
  leader.slow_log = true;
  now += 100ms;
  settle();
  ASSERT_EQ(leader.proposed.size(), 1u) << "the entry that makes it ready";
  submit(remove, "x");
  settle();
  const auto later = std::vector(leader.proposed.begin() + 1, leader.proposed.end());
  ASSERT_EQ(later.size(), 1u);
  QueueApplied applied;
  ASSERT_TRUE(leader.state.apply(EntryIndex(++leader.last), Term(1), leader.proposed[0], applied));
  leader.all.insert(applied.contents.begin(), applied.contents.end());
  leader.proposed = later;
  leader.host->on_applied(applied, now);
  settle();
  leader.slow_log = false;
  EXPECT_EQ(last_result(), deleted);
  add("b");
  EXPECT_EQ(delivered(), "ab");
}

TEST_F(Changes, KeepTheirResultIfTheLeaderFailsBeforeItAnswers) {
  add("a");
  scan();
  submit(remove, "a");
  client.turn(now);
  for (auto& message : std::exchange(to_host, {}))
    leader.host->on_message(std::move(message), now);
  leader.turn(now);
  ASSERT_EQ(unsettled(), 0u);
  leader.to_client.clear();
  fail_over();
  EXPECT_EQ(last_result(), deleted);
}

TEST_F(Changes, SpareWhatAConsumerMayHoldFromAnEarlierLeader) {
  add("a");
  consume(1);
  scan();
  leader.lead(Term(2), now);
  auto& dispatcher = const_cast<Dispatcher&>(leader.host->dispatcher());
  const SessionId other{NodeId(2), Incarnation(1)};
  EXPECT_FALSE(dispatcher.admin().resolve_change(other, q, found["a"].delivery.held.message));
}

TEST_F(Changes, RespectPrioritiesAndFilters) {
  use_queue({{"x-max-priority", "long", "5"}});
  for (const auto& [body, priority, delay] :
       {std::tuple("l", 0, 0), {"m", 2, 0}, {"n", 2, 0}, {"h", 5, 9000}}) {
    Publish p{.origin = {1, 0}, .queues = {q}, .priority = static_cast<std::uint8_t>(priority)};
    p.content.body = body;
    p.content.properties = std::string_view("\0\0", 2);
    p.delay_ms = static_cast<std::uint64_t>(delay);
    client.submit({p}, now);
  }
  consume(5, {}, 1, "p.type = 'none'");
  EXPECT_EQ(scan(), "h~mnl");
  EXPECT_EQ(change(remove, "m"), deleted);
  EXPECT_EQ(change(deliver_now, "h"), made_ready);
  consume(5);
  EXPECT_EQ(delivered(), "hnl");
}

TEST_F(Changes, ReachOnlyTheDelayedMessagesOfAStream) {
  use_queue({{"x-queue-type", "longstr", "stream"}});
  add("a");
  add("x", 9000);
  add("y", 9000);
  EXPECT_EQ(scan(), "x~y~a");
  EXPECT_EQ(change(remove, "a"), not_delayed);
  EXPECT_EQ(change(cancel, "x"), deleted);
  EXPECT_EQ(change(deliver_now, "y"), made_ready);
  EXPECT_EQ(scan(), "ay");
}

}  // namespace
}  // namespace warren::queue_group
