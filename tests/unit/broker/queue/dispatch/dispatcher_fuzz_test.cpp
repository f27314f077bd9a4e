// Random requests, changes of settings and failovers, with a log that commits late and loses its
// tail. Sessions also claim and settle messages that they have lost. Unlike the property test, it
// has no model: it relies on the invariants, and on the queue draining in the end.
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <random>
#include <string>
#include <vector>

#include "tests/unit/broker/queue/fixture.h"
#include "tests/unit/broker/queue/odd_entries.h"

namespace warren::queue {
namespace {

class DispatcherFuzzer {
 public:
  explicit DispatcherFuzzer(unsigned seed) : random_(seed) {
    world_.dispatcher.marks().enable_exact_marks();
    world_.lead(term_);
    settings_.single_active = draw(3) == 0;
    settings_.counts_returns = draw(2) == 0;
    if (draw(4) == 0)
      settings_.order_key = order_by_routing_key;
    else
      settings_.max_priority = static_cast<std::uint8_t>(draw(3));
    draw_limits();
    world_.machine.create(orders, settings_, world_.effects);
    world_.applied();
  }

  void play(int steps) {
    for (; steps > 0 && !testing::Test::HasFailure(); --steps)
      step();
    commit_all();
    for (const auto& [session, client] : clients_)
      world_.machine.end_session(session, world_.effects);
    world_.applied();
    constexpr SessionId last{NodeId(4), Incarnation(1)};
    world_.attach(last);
    world_.consume(last, 1, orders);
    const MessageLevels& messages = world_.machine.find(orders)->messages;
    for (int round = 0; round < 200 && !messages.empty(); ++round) {
      world_.pass(100);
      for (const Handout& handout : world_.run().handouts)
        EXPECT_TRUE(world_.settle(last, handout));
    }
    EXPECT_EQ(messages.size(), 0u);
  }

 private:
  struct Client {
    bool is_attached = false;
    std::map<ConsumerNumber, Consumer> unanswered, consumers;
    std::map<MessageId, Handout> held;
  };

  std::uint64_t draw(std::uint64_t below) { return random_() % below; }
  std::optional<std::uint64_t> maybe(std::uint64_t below) {
    return draw(3) == 0 ? std::optional(draw(below)) : std::nullopt;
  }
  void draw_limits() {
    settings_.message_ttl_ms = maybe(5000);
    settings_.max_length = maybe(10);
    settings_.delivery_limit = maybe(3);
    settings_.retry = {static_cast<RetryKind>(draw(4)), draw(300), 500, 0};
    settings_.disconnected_timeout_ms = draw(4) == 0 ? maybe(2000) : draw(20'000);
  }

  void step() {
    const SessionId session{NodeId(1 + static_cast<std::uint32_t>(draw(3))), Incarnation(1)};
    const std::uint64_t choice = draw(40);
    if (choice < 10) return poll();
    if (choice < 17) return commit_one();
    if (choice < 20) return world_.pass(static_cast<std::int64_t>(draw(2500)));
    if (choice == 20) return draw(2) == 0 ? fail_over() : configure();
    if (choice == 21) return world_.dispatcher.marks().enable_consumer_marks();
    if (choice < 28) return publish();
    if (clients_[session].is_attached) return request(session, clients_[session]);
    if (draw(3) == 0) attach(session, clients_[session]);
  }

  void request(SessionId session, Client& client) {
    const std::uint64_t choice = draw(20);
    if (choice < 4) return consume(session, client);
    if (choice == 4) return world_.get(session, orders);
    if (choice == 5) {
      client.is_attached = false;
      world_.dispatcher.session_detached(session, world_.now);
    } else if (choice == 6) {
      poll();
      log_.emplace_back([this, spared = world_.dispatcher.resolve_purge(session, orders)] {
        world_.machine.purge(orders, spared, world_.effects);
        world_.applied();
      });
    } else if (choice < 10 && !client.consumers.empty()) {
      const auto cancelled = client.consumers.extract(client.consumers.begin());
      world_.dispatcher.cancel_consumer(session, cancelled.key(), world_.now);
    } else if (!client.held.empty()) {
      const Held held = client.held.extract(client.held.begin()).mapped().held;
      const auto kind = static_cast<SettleKind>(draw(5));
      if (draw(6) == 0)
        world_.dispatcher.take_back(session, {orders, {held}, {}}, world_.now);
      else if (world_.dispatcher.resolve_settle(session, orders, held, kind))
        log_.emplace_back([=, this] { world_.apply_settle(orders, held.message, kind); });
    }
  }

  void consume(SessionId session, Client& client) {
    Consumer consumer;
    consumer.number = ++last_number_;
    consumer.queue = orders;
    consumer.prefetch = static_cast<std::uint32_t>(draw(4));
    consumer.exclusive = draw(3) == 0;
    if (!settings_.orders_by_key() && draw(2) == 0) consumer.filter = "odd";
    client.unanswered[consumer.number] = consumer;
    world_.dispatcher.add_consumer(session, consumer);
  }

  void attach(SessionId session, Client& client) {
    std::map<ConsumerNumber, Claim> by_number;
    for (const auto& [number, consumer] : client.consumers)
      by_number[number] = {consumer, orders, false, {}, {}};
    for (const auto& [message, handout] : client.held)
      by_number.try_emplace(handout.consumer, Claim{{}, orders, true, {}, {}})
          .first->second.held.push_back(handout.held);
    std::vector<Claim> claims;
    claims.reserve(by_number.size());
    for (const auto& [number, claim] : by_number)
      claims.push_back(claim);
    world_.attach(session, claims);
    client.is_attached = true;
    client.unanswered.clear();
    for (const ConsumerNumber number : world_.reply.cancelled)
      client.consumers.erase(number);
    for (const auto& renewed : world_.reply.renewed)
      client.held.at(renewed.message).held.checkout = renewed.now;
  }

  void poll() {
    const Poll& out = world_.poll(1 + draw(8));
    for (const ConsumeAnswer& answer : out.consumes) {
      Client& client = clients_[answer.session];
      auto consumer = client.unanswered.extract(answer.number);
      if (!consumer || answer.verdict != ConsumeVerdict::ok) continue;
      consumer.mapped().seniority = answer.seniority;
      client.consumers[answer.number] = consumer.mapped();
    }
    for (const GetAnswer& answer : out.gets)
      if (answer.handout)
        clients_[answer.session].held[answer.handout->held.message] = *answer.handout;
    for (const Handout& handout : out.handouts) {
      Client& client = clients_[handout.session];
      EXPECT_TRUE(client.consumers.contains(handout.consumer)) << "a delivery before the answer";
      client.held[handout.held.message] = handout;
    }
    if (!out.needs.empty()) log_.emplace_back([this, needs = out.needs] { world_.commit(needs); });
    world_.dispatcher.marks().report_delivered([this](QueueId) { return draw(4) == 0; });
  }

  void commit_one() {
    if (log_.empty()) return;
    log_.front()();
    log_.pop_front();
  }
  void commit_all() {
    while (!log_.empty())
      commit_one();
  }
  void publish() {
    commit_all();
    const auto priority = static_cast<std::uint8_t>(draw(3));
    const std::uint64_t key = draw(4);
    world_.publish(orders, 10, maybe(5000), priority, 0, {0, key});
  }
  void configure() {
    draw_limits();
    world_.machine.configure(orders, settings_, world_.effects);
    world_.applied();
  }
  void fail_over() {
    log_.clear();
    world_.dispatcher.end_term();
    world_.machine = copy_by_snapshot(world_.machine);
    world_.lead(++term_);
    for (auto& [session, client] : clients_)
      client.is_attached = false;
  }

  std::mt19937_64 random_;
  World world_{{}, select_odd_entries};
  Settings settings_;
  std::deque<std::function<void()>> log_;  // proposed, and not committed yet
  std::map<SessionId, Client> clients_;
  ConsumerNumber last_number_;
  std::uint64_t term_ = 1;
};

// With --gtest_repeat, each repetition takes new seeds.
TEST(DispatcherFuzz, NoSequenceBreaksAnInvariantOrStopsTheQueue) {
  static unsigned seed = 0;
  for (int run = 0; run < 100 && !HasFailure(); ++run) {
    SCOPED_TRACE("seed " + std::to_string(++seed));
    DispatcherFuzzer(seed).play(600);
  }
}

}  // namespace
}  // namespace warren::queue
