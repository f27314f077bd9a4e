// A leader's whole life at random, with queues of any settings: publishes, consumers, settles, lost
// streams, failovers with a restored machine, against a model that knows who holds what, who was
// ever handed what, and who wants what.
#include <map>
#include <random>

#include "broker/queue/dispatch/filtered_consumers.h"
#include "tests/unit/broker/queue/fixture.h"

namespace warren::queue {
namespace {

constexpr std::uint32_t largest_prefetch = 4;
constexpr std::uint32_t body_bytes = 10;

// A filter is a digit: it wants every third message. Some contents have to be read first.
bool is_wanted(const std::string& filter, MessageId message) {
  return filter.empty() || message.entry.value % 3 == std::stoull(filter);
}
class Digit : public Selector {
 public:
  Digit(std::string filter, std::set<MessageId>& unread) : filter_(filter), unread_(unread) {}
  Choice choose(MessageId message) override {
    if (unread_.contains(message)) return Choice::unread;
    return is_wanted(filter_, message) ? Choice::yes : Choice::no;
  }
  void expect(MessageId) override {}
  void pause() override {}

 private:
  const std::string filter_;
  const std::set<MessageId>& unread_;
};

enum class Keys : std::uint8_t { none, with_manual_acks, with_any_acks };

class Life {
 public:
  // So many of ten consumers have a filter.
  explicit Life(unsigned seed, std::uint64_t selective = 3, Keys keys = Keys::none)
      : random_(seed),
        selective_(selective),
        keys_(keys),
        world_(config(), [this](const Consumer& consumer) {
          return std::make_unique<Digit>(consumer.filter, unread_);
        }) {
    world_.dispatcher.marks().enable_exact_marks();
    world_.lead(1);
    world_.attach(session_a);
    world_.attach(session_b);
    for (QueueId id : {orders, bills})
      world_.machine.create(id, some_settings(), world_.effects);
    world_.applied();
  }

  void play(int steps) {
    for (int step = 0; step < steps && !testing::Test::HasFailure(); ++step) {
      one_step();
      expect_nothing_lost();
    }
    drain();
  }

 private:
  static DispatcherConfig config() {
    DispatcherConfig config;
    config.mark_prefetch = 4;
    config.max_mark_stride = 8;
    config.burst = 5;
    config.looks = 6;
    config.no_ack_messages = largest_prefetch;
    return config;
  }
  struct Holding {
    SessionId session;
    Held held;
    ConsumerNumber consumer;
  };
  using Key = std::pair<QueueId, MessageId>;

  std::uint64_t draw(std::uint64_t below) { return random_() % below; }
  QueueId some_queue() { return draw(2) == 0 ? orders : bills; }
  std::optional<std::uint64_t> maybe(std::uint64_t below) {
    return draw(4) == 0 ? std::optional(draw(below)) : std::nullopt;
  }
  Settings some_settings() {
    Settings settings;
    settings.single_active = draw(4) == 0;
    settings.strict_priorities = settings.counts_returns = draw(3) == 0;  // a quorum queue
    if (!settings.strict_priorities) settings.max_priority = static_cast<std::uint8_t>(draw(3));
    settings.overflow = static_cast<Overflow>(draw(3));
    settings.message_ttl_ms = maybe(2000);
    settings.max_length = maybe(12);
    settings.max_octets = maybe(12 * body_bytes);
    settings.delivery_limit = maybe(4);
    if (draw(3) == 0) settings.dead_letters = DeadLettering{"/", "q", "dlx", {}, draw(2) == 0};
    if (draw(3) == 0)
      settings.retry = {static_cast<RetryKind>(1 + draw(3)), draw(300), maybe(500), draw(3)};
    if (keys_ != Keys::none) settings.order_key = order_by_routing_key;
    return settings;
  }
  const QueueRecord& record(QueueId id) const { return *world_.machine.find(id); }
  SessionId some_session() { return draw(2) == 0 ? session_a : session_b; }

  void one_step() {
    switch (draw(24)) {
      case 0:
      case 1:
        return consume();
      case 2:
        return cancel();
      case 18:
        return change_prefetch();
      case 3:
      case 4:
        return get();
      case 5:
        return lose_stream();
      case 6:
        return draw(3) == 0 ? failover() : void();
      case 7:
        return purge();
      case 8:
        return draw(6) == 0 ? end_session() : world_.pass(static_cast<int>(draw(300)));
      case 9:
      case 10:
      case 11:
        return settle(static_cast<SettleKind>(draw(5)));
      case 12:
      case 13:
      case 14:
      case 15:
        return settle(SettleKind::ack);
      case 16:
      case 17:
        return take();
      default:
        return publish();
    }
  }

  void publish() {
    const QueueId id = some_queue();
    const Settings& settings = *record(id).settings;
    const bool taken = world_.dispatcher.has_room(id, settings, {}, body_bytes);
    const std::uint64_t kept = ready_[id].size() + world_.machine.dead_letters().retained(id);
    EXPECT_TRUE(taken || kept >= settings.max_length.value_or(UINT64_MAX) ||
                (kept + 1) * body_bytes > settings.max_octets.value_or(UINT64_MAX));
    std::optional<std::uint8_t> priority;
    if (draw(2) == 0) priority = static_cast<std::uint8_t>(draw(5));
    const std::uint64_t delay_ms = draw(8) == 0 ? draw(500) : 0;
    const std::uint64_t key = keys_ == Keys::none ? 0 : draw(5);
    const MessageId message =
        world_.publish(id, body_bytes, maybe(1000), priority, delay_ms, {0, key});
    order_keys_[message] = key;
    if (taken) ready_[id].insert(message);
    if (draw(4) == 0) unread_.insert(message);
  }
  void read_contents() {
    unread_.clear();
    world_.dispatcher.filtered_consumers().on_contents();
  }

  void consume() {
    SessionId session = some_session();
    if (!attached_[session]) return;
    Consumer consumer;
    consumer.number = ConsumerNumber(++numbers_);
    consumer.queue = some_queue();
    consumer.prefetch = 1 + static_cast<std::uint32_t>(draw(largest_prefetch));
    consumer.priority = static_cast<std::int32_t>(draw(2));
    consumer.exclusive = draw(12) == 0;
    consumer.no_ack =
        draw(keys_ == Keys::with_any_acks ? 2 : 6) == 0 && keys_ != Keys::with_manual_acks;
    if (!consumer.exclusive && !draining_ && draw(10) < selective_)
      consumer.filter = digit(draw(3));
    world_.dispatcher.add_consumer(session, consumer);
    consumers_[session][consumer.number] = consumer;
  }
  void cancel() {
    SessionId session = some_session();
    if (!attached_[session] || consumers_[session].empty()) return;
    auto it = consumers_[session].begin();
    world_.dispatcher.cancel_consumer(session, it->first, world_.now);
    consumers_[session].erase(it);
  }
  // While its session is detached the leader learns it by the next claim.
  void change_prefetch() {
    SessionId session = some_session();
    for (auto& [number, consumer] : consumers_[session]) {
      if (!admitted_.contains(number) || draw(2) == 0) continue;
      consumer.prefetch = 1 + static_cast<std::uint32_t>(draw(largest_prefetch));
      if (attached_[session]) world_.dispatcher.set_prefetch(session, number, consumer.prefetch);
    }
  }
  void get() {
    SessionId session = some_session();
    if (attached_[session]) world_.get(session, some_queue());
  }

  // Everything that goes out must be ready, the first of its queue, and honestly flagged.
  void take() {
    if (draw(4) == 0) read_contents();
    Poll& poll = world_.poll(1 + draw(10));
    for (const ConsumeAnswer& answer : poll.consumes)
      answered(answer);
    for (const DropFact& drop : poll.needs.drops)
      for (MessageId message : drop.messages)
        dropped(drop.queue, drop.reason, message);
    for (const GetAnswer& answer : poll.gets)
      if (answer.handout) took(*answer.handout);
    for (const Handout& handout : poll.handouts)
      took(handout);
    const Needs needs = poll.needs;
    if (!needs.empty()) world_.commit(needs);
    for (const ReturnFact& lost : needs.returns)
      for (MessageId message : lost.messages)
        returns_[{lost.queue, message}] += uncounted_.erase({lost.queue, message});
    for (const LapseFact& lapse : needs.lapses)
      give_back([&](const Key& key, const Holding& holding) {
        return key.first == lapse.queue && holding.session == lapse.session &&
               holding.held.checkout <= lapse.through;
      });
  }
  void answered(const ConsumeAnswer& answer) {
    auto& mine = consumers_[answer.session];
    const auto it = mine.find(answer.number);
    if (it == mine.end()) return;  // cancelled meanwhile
    if (answer.verdict != ConsumeVerdict::ok) {
      mine.erase(it);
      return;
    }
    admitted_.insert(answer.number);
    it->second.seniority = answer.seniority;
  }
  void dropped(QueueId id, DeathReason reason, MessageId message) {
    const auto found = record(id).messages.find(message);
    if (!found) return;  // purged meanwhile
    ASSERT_EQ(ready_[id].erase(message), 1u) << "somebody holds it";
    const Settings& settings = *record(id).settings;
    if (reason == DeathReason::expired)
      EXPECT_LE(found->deadline, world_.stamp());
    else
      EXPECT_TRUE(settings.limits_length() && settings.overflow == Overflow::drop_head);
  }
  // Higher priorities first, then as they came; what waits for another try is passed over. Who has
  // a filter may pass over what has expired as well.
  MessageId first_ready(QueueId id, const std::string& filter, MessageId taken) {
    MessageId first;
    std::set<std::uint64_t> keys;
    record(id).messages.for_each([&](const Message& message) {
      const std::uint64_t key = order_keys_[message.id];
      if (key != 0 && !keys.insert(key).second) return true;
      // The message of another key may wait for the consumer that owns that key.
      if (keys_ == Keys::with_any_acks && key != 0 && key != order_keys_[taken]) return true;
      const auto retry = record(id).retries->find(message.ordinal);
      const bool waits = retry != record(id).retries->end() && retry->second > world_.stamp();
      const bool over = message.deadline && message.deadline <= world_.stamp();
      const bool passed = !filter.empty() && over && message.id != taken;
      if (!waits && !passed && is_wanted(filter, message.id) && ready_[id].contains(message.id))
        first = message.id;
      return first == MessageId();
    });
    return first;
  }
  std::string filter_of(const Handout& handout) {
    return handout.consumer ? consumers_[handout.session][handout.consumer].filter : "";
  }
  void took(const Handout& handout) {
    Key key{handout.queue, handout.held.message};
    auto& ready = ready_[handout.queue];
    ASSERT_TRUE(ready.contains(key.second)) << "held by two, or gone";
    const std::string filter = filter_of(handout);
    EXPECT_EQ(first_ready(key.first, filter, key.second), key.second) << "out of order";
    if (handout.consumer) {
      auto& held = outstanding_[handout.consumer];
      const Consumer& consumer = consumers_[handout.session][handout.consumer];
      EXPECT_LT(held, consumer.no_ack ? largest_prefetch : consumer.prefetch);
      ++held;
    }
    const Mark mark = record(handout.queue).messages.mark(level_of(handout.ordinal));
    EXPECT_LT(handout.ordinal, mark.committed);
    if (handed_.contains(key)) EXPECT_TRUE(handout.redelivered);
    if (handout.redelivered && !handed_.contains(key))
      EXPECT_LT(handout.ordinal, mark.redelivered_below);
    if (record(key.first).settings->counts_returns)
      EXPECT_EQ(handout.acquired_count, returns_[key]);
    EXPECT_FALSE(uncounted_.contains(key));
    handed_.insert(key);
    ready.erase(key.second);
    holdings_[key] = {handout.session, handout.held, handout.consumer};
  }

  void settle(SettleKind kind) {
    if (holdings_.empty()) return;
    auto it = std::next(holdings_.begin(), static_cast<std::ptrdiff_t>(draw(holdings_.size())));
    auto [key, holding] = *it;
    if (!attached_[holding.session]) return;
    const bool stays = survives(key, kind);
    EXPECT_TRUE(world_.settle(holding.session, key.first, holding.held, kind));
    forget(it);
    if (!stays) return;
    ready_[key.first].insert(key.second);
    ++returns_[key];
  }
  bool survives(const Key& key, SettleKind kind) {
    if (kind == SettleKind::ack || kind == SettleKind::reject) return false;
    const auto limit = record(key.first).settings->delivery_limit;
    const Ordinal ordinal = record(key.first).messages.find(key.second)->ordinal;
    return kind == SettleKind::requeue_nack || !limit ||
           world_.machine.queues().returns(key.first, ordinal).failed < *limit;
  }
  void forget(std::map<Key, Holding>::iterator it) {
    if (it->second.consumer) --outstanding_[it->second.consumer];
    holdings_.erase(it);
  }
  template <typename Which>
  void give_back(Which which) {
    for (auto it = holdings_.begin(); it != holdings_.end();) {
      const auto one = it++;
      if (!which(one->first, one->second)) continue;
      ready_[one->first.first].insert(one->first.second);
      // What an earlier leader handed out, and nobody claimed of this one, nobody can count.
      const bool known = one->second.held.checkout.term == Term(term_);
      if (known && record(one->first.first).settings->counts_returns) uncounted_.insert(one->first);
      forget(one);
    }
  }
  void expect_nothing_lost() {
    for (QueueId id : {orders, bills}) {
      const auto held =
          std::ranges::count(holdings_, id, [](const auto& one) { return one.first.first; });
      EXPECT_EQ(record(id).messages.size() + record(id).delayed.size(),
                ready_[id].size() + static_cast<std::size_t>(held));
    }
  }
  void purge() {
    QueueId id = some_queue();
    auto spared = world_.dispatcher.resolve_purge(session_a, id);
    world_.machine.purge(id, spared, world_.effects);
    world_.applied();
    std::erase_if(ready_[id], [&](MessageId message) {
      return record(id).messages.find(message) == std::nullopt;
    });
    for (const auto& [key, holding] : holdings_)
      if (key.first == id) EXPECT_TRUE(record(id).messages.find(key.second));
  }

  void lose_stream() {
    SessionId session = some_session();
    if (attached_[session]) {
      world_.dispatcher.session_detached(session, world_.now);
      attached_[session] = false;
      if (draw(2) == 0) wait_for_grace();
    } else {
      attach(session);
    }
  }
  void wait_for_grace() {
    world_.pass(2000);
    take();  // asks for the lapse and commits it
    for (const auto& [key, holding] : holdings_)
      EXPECT_TRUE(attached_[holding.session]) << "still holds something";
  }
  // `late`: others may have taken the place of its exclusive consumers.
  void attach(SessionId session, bool late = false) {
    std::vector<Claim> claims;
    auto& mine = consumers_[session];
    for (const auto& [number, consumer] : mine)
      if (admitted_.contains(number)) claims.push_back({consumer, consumer.queue, false, {}, {}});
    for (const auto& [key, holding] : holdings_) {
      if (holding.session != session) continue;
      auto claim = std::ranges::find_if(claims, [&](const Claim& made) {
        return holding.consumer && made.consumer.number == holding.consumer;
      });
      if (claim == claims.end()) claim = claims.insert(claim, {{}, key.first, true, {}, {}});
      claim->held.push_back(holding.held);
    }
    world_.attach(session, claims);
    attached_[session] = true;
    EXPECT_TRUE(world_.reply.refused.empty());
    for (ConsumerNumber number : world_.reply.cancelled) {
      EXPECT_TRUE(late || !mine.at(number).exclusive) << "it lost its place";
      mine.erase(number);
    }
    for (const auto& [number, seniority] : world_.reply.late)
      mine.at(number).seniority = seniority;
    for (const auto& renewed : world_.reply.renewed)
      for (auto& [key, holding] : holdings_)
        if (holding.held == Held{renewed.message, renewed.before})
          holding.held.checkout = renewed.now;
    for (const auto& [number, consumer] : mine)
      if (!admitted_.contains(number)) world_.dispatcher.add_consumer(session, consumer);
  }

  // A new leader whose machine came from a snapshot. Sessions come back one by one, or too late.
  void failover() {
    uncounted_.clear();  // with the leader that knew it
    world_.dispatcher.end_term();
    world_.machine = copy_by_snapshot(world_.machine);
    world_.lead(++term_);
    bool late = draw(4) == 0;
    attached_[session_a] = attached_[session_b] = false;
    attach(session_a);
    if (late) wait_for_grace();
    attach(session_b, late);
  }
  void end_session() {
    SessionId session = some_session();
    world_.machine.end_session(session, world_.effects);
    world_.applied();
    give_back([&](const Key&, const Holding& holding) { return holding.session == session; });
    consumers_[session].clear();
    world_.attach(session);
    attached_[session] = true;
  }

  void drain() {
    draining_ = true;
    for (SessionId session : {session_a, session_b}) {
      if (!attached_[session]) attach(session);
      std::erase_if(consumers_[session], [&](const auto& one) {
        const bool selective = !one.second.filter.empty();
        if (selective) world_.dispatcher.cancel_consumer(session, one.first, world_.now);
        return selective;
      });
    }
    for (int round = 0; round < 5000 && (left() > 0 || !holdings_.empty()); ++round) {
      if (consumers_[session_a].size() < 20) consume();
      take();
      settle(SettleKind::ack);
      world_.pass(20);
      if (testing::Test::HasFailure()) return;
    }
    EXPECT_EQ(left(), 0u);
    for (QueueId id : {orders, bills}) {
      while (const auto* letter = world_.machine.dead_letters().next(id, DeadLetterNumber(1)))
        world_.machine.finish_dead_letter(id, letter->number, world_.effects);
      QueueCounts counts = world_.dispatcher.counts(id);
      EXPECT_EQ(counts.ready, 0u);
      EXPECT_EQ(counts.unacknowledged, 0u);
    }
    EXPECT_EQ(world_.machine.live_entries().size(), 0u);
  }
  std::size_t left() { return ready_[orders].size() + ready_[bills].size(); }

  static std::string digit(std::uint64_t value) { return std::to_string(value); }

  std::mt19937_64 random_;
  std::set<MessageId> unread_;
  bool draining_ = false;
  const std::uint64_t selective_;
  const Keys keys_;
  std::map<MessageId, std::uint64_t> order_keys_;  // 0: none
  World world_;
  std::map<QueueId, std::set<MessageId>> ready_;
  std::map<Key, Holding> holdings_;
  std::set<Key> handed_;
  std::map<Key, std::uint32_t> returns_;  // how often each came back
  std::set<Key> uncounted_;               // from a lost session, and not in the log yet
  std::map<SessionId, bool> attached_{{session_a, true}, {session_b, true}};
  std::map<SessionId, std::map<ConsumerNumber, Consumer>> consumers_;
  std::set<ConsumerNumber> admitted_;
  std::map<ConsumerNumber, std::uint64_t> outstanding_;
  std::uint64_t numbers_ = 0;
  std::uint64_t term_ = 1;
};

TEST(DispatcherProperty, NobodyHoldsTwiceNothingIsLostAndFlagsAreHonest) {
  for (unsigned seed = 1; seed <= 400; ++seed) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    Life(seed).play(400);
    if (HasFailure()) return;
  }
}

TEST(DispatcherProperty, WhoHasAFilterHasTheFirstThatMatches) {
  for (unsigned seed = 1; seed <= 50; ++seed) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    Life(seed, 9).play(1000);
    if (HasFailure()) return;
  }
}

TEST(DispatcherProperty, OnlyTheOldestMessageOfAKeyIsDelivered) {
  for (unsigned seed = 1; seed <= 40; ++seed) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    Life(seed, 0, seed % 2 == 0 ? Keys::with_manual_acks : Keys::with_any_acks).play(500);
    if (HasFailure()) return;
  }
}

}  // namespace
}  // namespace warren::queue
