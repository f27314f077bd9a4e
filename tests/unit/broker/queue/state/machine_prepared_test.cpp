// Prepared messages among other commands, against an obvious model, beside a machine that is
// restored from its own snapshot again and again and must never differ by an octet.
#include <algorithm>
#include <map>
#include <random>
#include <set>
#include <utility>

#include "tests/unit/broker/queue/prepared.h"

namespace warren::queue {
namespace {

constexpr std::uint64_t all_queues = 4;
constexpr QueueId stream{4};
constexpr SessionId publisher_session = session_a;

Settings prepared_settings(QueueId id) {
  Settings settings;
  if (id.value == 2) settings.max_priority = 3;
  if (id.value == 3) settings.dead_letters = DeadLettering{"/", "q", "dlx", {}, true};
  if (id == stream) settings.stream = Retention{};
  return settings;
}

class PreparedComparison {
 public:
  explicit PreparedComparison(unsigned seed) : random_(seed), twin_(std::make_unique<Machine>()) {
    for (std::uint64_t id = 1; id <= all_queues; ++id)
      create(QueueId(id));
  }

  void play(int steps) {
    for (int step = 0; step < steps && !testing::Test::HasFailure(); ++step) {
      SCOPED_TRACE("step " + std::to_string(step));
      now_.value += draw(30) == 0 ? 3'600'000 : draw(12'000);
      release_due();
      one_step();
      if (draw(3) == 0) twin_ = std::make_unique<Machine>(copy_by_snapshot(*twin_));
      compare();
    }
    end();
  }

 private:
  using Name = std::pair<QueueId, std::uint64_t>;
  struct Waiting {
    MessageId message;
    Stamp due;
    int questions = 0;
    bool asks = false;  // its question has not gone out yet
  };

  std::uint64_t draw(std::uint64_t below) { return random_() % below; }

  template <typename Command>
  Outcome both(Command command) {
    Effects mine, twins;
    const Outcome outcome = command(machine_, mine);
    EXPECT_EQ(outcome, command(*twin_, twins));
    EXPECT_EQ(mine.dead_entries, twins.dead_entries);
    EXPECT_EQ(mine.dead_letters, twins.dead_letters);
    return outcome;
  }

  void create(QueueId id) {
    both([&](Machine& m, Effects& e) { return m.create(id, prepared_settings(id), e), Outcome(); });
  }
  void release_due() {
    both([&](Machine& m, Effects& e) {
      m.set_time(now_);
      m.release_due(now_, e);
      return Outcome();
    });
    for (auto at = waiting_.begin(); at != waiting_.end();) {
      Waiting& waiting = at->second;
      const bool due = waiting.due <= now_;
      if (due && !waiting.asks && waiting.questions == 0) {
        at = waiting_.erase(at);
        continue;
      }
      if (due && !std::exchange(waiting.asks, true)) {
        --waiting.questions;
        ++letters_;
      }
      if (due) waiting.due = now_.next(question_interval_ms);
      ++at;
    }
  }

  void one_step() {
    switch (draw(12)) {
      case 0:
        return purge(QueueId(1 + draw(all_queues)));
      case 1:
        return finish_letters();
      case 2:
        return settle();
      case 3:
      case 4:
      case 5:
        return decide(PrepareStep::commit);
      case 6:
        return decide(PrepareStep::roll_back);
      default:
        return prepare();
    }
  }

  std::vector<QueueId> some_queues() {
    std::vector<QueueId> some;
    for (std::uint64_t id = 1; id <= all_queues; ++id)
      if (draw(2) == 0) some.emplace_back(id);
    return some;
  }
  Enqueue command(PrepareStep step, std::uint64_t id, const std::vector<QueueId>& targets) {
    Enqueue made;
    made.message = {EntryIndex(++entry_), Slot(0)};
    made.stamp = now_;
    made.queues = targets;
    made.size = 5;
    made.preparation = {{id, id}, 6000, step, draw(3) != 0};
    return made;
  }

  void prepare() {
    const std::uint64_t id = 1 + draw(8);
    const auto targets = some_queues();
    Enqueue made = command(PrepareStep::prepare, id, targets);
    if (draw(3) == 0) {  // a large body
      made.upload = {publisher_session, UploadId(1)};
      made.upload_octets = 100;
      const BodyPart part{made.message, 100};
      made.message.entry = EntryIndex(++entry_);
      both([&](Machine& m, Effects& e) { return m.add_part(made.upload, part, e); });
    }
    if (draw(3) == 0) made.priority = 2;
    both([&](Machine& m, Effects& e) { return m.enqueue(made, e); });
    const bool asks = made.preparation.asks;
    for (QueueId queue : targets) {
      const Stamp due = now_.next(asks ? 6000 : 6000 + 15 * question_interval_ms);
      if (waiting_.try_emplace({queue, id}, Waiting{made.message, due, asks ? 15 : 0}).second)
        committed_.erase({queue, id});
    }
  }

  bool was_committed(const Name& name) {
    auto at = committed_.find(name);
    return at != committed_.end() && at->second.next(3'600'000) > now_;
  }

  void decide(PrepareStep step) {
    const std::uint64_t id = 1 + draw(8);
    const auto targets = some_queues();
    const Enqueue made = command(step, id, targets);
    const Outcome outcome = both([&](Machine& m, Effects& e) { return m.enqueue(made, e); });
    bool had = false, late = false;
    for (QueueId queue : targets) {
      const Name name{queue, id};
      const auto waiting = waiting_.extract(name);
      if (waiting.empty()) {
        had |= was_committed(name);
        late |= was_committed(name);
      } else if (step == PrepareStep::commit) {
        had = true;
        committed_[name] = now_;
        ready_[queue].insert(waiting.mapped().message);
      }
    }
    if (step == PrepareStep::commit)
      EXPECT_EQ(outcome.code, had ? OutcomeCode::ok : OutcomeCode::not_prepared);
    else
      EXPECT_EQ(outcome.code, late ? OutcomeCode::rejected : OutcomeCode::ok);
  }

  void purge(QueueId id) {
    both([&](Machine& m, Effects& e) { return m.purge(id, {}, e); });
    if (id == stream) return;
    std::erase_if(waiting_, [id](const auto& one) { return one.first.first == id; });
    ready_[id].clear();
    if (!prepared_settings(id).dead_letters) return;
    letters_ = machine_.dead_letters().size();  // its own went too
    EXPECT_EQ(machine_.dead_letters().find(id), nullptr);
  }
  void settle() {
    const QueueId id(1 + draw(all_queues - 1));
    const std::vector<MessageId> all(ready_[id].begin(), ready_[id].end());
    both([&](Machine& m, Effects& e) { return m.settle(id, SettleKind::ack, all, e); });
    ready_[id].clear();
  }
  void finish_letters() {
    for (std::uint64_t id = 1; id <= all_queues; ++id) {
      const QueueId queue(id);
      while (const DeadLetter* letter = machine_.dead_letters().next(queue, DeadLetterNumber(1))) {
        const DeadLetterNumber number = letter->number;
        both([&](Machine& m, Effects& e) {
          return m.finish_dead_letter(queue, number, e), Outcome();
        });
      }
    }
    letters_ = 0;
    for (auto& [name, waiting] : waiting_)
      waiting.asks = false;
  }

  void compare() {
    EXPECT_EQ(broken_invariant(machine_), "");
    EXPECT_EQ(snapshot_of(machine_), snapshot_of(*twin_));
    EXPECT_EQ(machine_.dead_letters().size(), letters_);
    std::map<QueueId, std::uint64_t> waiting;
    for (const auto& [name, one] : waiting_)
      ++waiting[name.first];
    machine_.for_each_queue([&](const QueueRecord& record) {
      EXPECT_EQ(record.aside(), waiting[record.id]) << record.id.value;
      std::set<MessageId> ready;
      record.messages.for_each([&](const Message& message) {
        ready.insert(message.id);
        return true;
      });
      EXPECT_EQ(ready, ready_[record.id]) << record.id.value;
    });
  }

  // Whatever was decided, nothing is left that an entry is kept for.
  void end() {
    for (std::uint64_t id = 1; id <= all_queues; ++id)
      both([&](Machine& m, Effects& e) {
        return m.remove(QueueId(id), CatalogIndex(9), e), Outcome();
      });
    finish_letters();
    EXPECT_EQ(machine_.live_entries().size(), 0u);
    EXPECT_FALSE(machine_.large_bodies().keeps_any());
    EXPECT_FALSE(machine_.next_due());
  }

  std::mt19937_64 random_;
  Machine machine_;
  std::unique_ptr<Machine> twin_;
  std::map<Name, Waiting> waiting_;
  std::map<Name, Stamp> committed_;  // when
  std::map<QueueId, std::set<MessageId>> ready_;
  std::uint64_t letters_ = 0;
  std::uint64_t entry_ = 0;
  Stamp now_{1000};
};

TEST(MachinePrepared, RestoringASnapshotAtAnyPointChangesNothing) {
  for (unsigned seed = 1; seed <= 40; ++seed) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    PreparedComparison(seed).play(400);
    if (HasFailure()) return;
  }
}

TEST(MachinePrepared, SoManyWaitInAQueueAndNoMore) {
  World world;
  world.start();
  Enqueue command;
  command.queues = std::span(&orders, 1);
  Effects effects;
  for (std::uint64_t i = 0; i <= PreparedMessages::most; ++i) {
    command.message = {EntryIndex(10 + i), Slot(0)};
    command.preparation = {{1, i}, 6000, PrepareStep::prepare, true};
    const OutcomeCode expected =
        i < PreparedMessages::most ? OutcomeCode::ok : OutcomeCode::rejected;
    ASSERT_EQ(world.machine.enqueue(command, effects).code, expected);
  }
  command.preparation = {{1, 5}, 0, PrepareStep::commit, false};
  EXPECT_EQ(world.machine.enqueue(command, effects).code, OutcomeCode::ok);
}

class KeptPrepared : public testing::Test {
 protected:
  KeptPrepared() { world.start(); }
  OutcomeCode send(PrepareStep step, bool asks = false) {
    const Preparation preparation{{1, 5}, 6000, step, asks, true, step != PrepareStep::prepare};
    return publish_prepared(world, orders, preparation, {.size = 5}).code;
  }
  const QueueRecord& record() const { return *world.machine.find(orders); }

  World world;
};

TEST_F(KeptPrepared, ADecisionWithABodyIsDataIfTheIdIsUnknown) {
  EXPECT_EQ(send(PrepareStep::commit), OutcomeCode::ok);
  EXPECT_EQ(send(PrepareStep::roll_back), OutcomeCode::ok);
  EXPECT_EQ(record().messages.size(), 2U);
}

TEST_F(KeptPrepared, ARepeatedCommitIsNotData) {
  send(PrepareStep::prepare);
  EXPECT_EQ(send(PrepareStep::commit), OutcomeCode::ok);
  EXPECT_EQ(send(PrepareStep::commit), OutcomeCode::ok);
  EXPECT_EQ(send(PrepareStep::roll_back), OutcomeCode::rejected);
  EXPECT_EQ(record().messages.size(), 1U);
}

TEST_F(KeptPrepared, ARepeatedRollbackIsNotData) {
  send(PrepareStep::prepare);
  EXPECT_EQ(send(PrepareStep::roll_back), OutcomeCode::ok);
  EXPECT_EQ(send(PrepareStep::roll_back), OutcomeCode::ok);
  EXPECT_EQ(send(PrepareStep::commit), OutcomeCode::not_prepared);
  EXPECT_EQ(record().messages.size() + record().aside(), 0U);
}

TEST_F(KeptPrepared, WithoutAnAddressItWaitsWithoutATimer) {
  send(PrepareStep::prepare);
  EXPECT_FALSE(world.machine.next_due());
  EXPECT_FALSE(copy_by_snapshot(world.machine).next_due());
  world.pass(86'400'000);
  send(PrepareStep::commit);
  EXPECT_EQ(record().messages.size(), 1U);
  EXPECT_TRUE(record().prepared->was_committed({1, 5}, world.stamp()));
}

TEST_F(KeptPrepared, ItsQuestionsNeverEnd) {
  send(PrepareStep::prepare, true);
  for (int asked = 0; asked < 300; ++asked) {
    world.pass(question_interval_ms);
    const DeadLetter* question = world.machine.dead_letters().next(orders, DeadLetterNumber(1));
    ASSERT_NE(question, nullptr) << asked;
    world.machine.finish_dead_letter(orders, question->number, world.effects);
  }
  EXPECT_EQ(copy_by_snapshot(world.machine).find(orders)->aside(), 1U);
}

TEST_F(KeptPrepared, ATransactionStagesWhatMayBeData) {
  send(PrepareStep::prepare);
  world.machine.create(bills, {}, world.effects);
  const std::vector queues{orders, bills};
  TransactionWork work;
  work.add({.message = {world.begin_entry(), Slot(0)},
            .size = 5,
            .queues = queues,
            .preparation = {{1, 5}, 0, PrepareStep::commit, false, true, true}},
           world.machine);
  TransactionStep step{.action = TransactionAction::prepare,
                       .id = {session_a, 1},
                       .primary = GroupId(1),
                       .items = 1};
  ASSERT_EQ(world.machine.transact(step, std::move(work), world.effects).code, OutcomeCode::ok);
  Machine restored = copy_by_snapshot(world.machine);
  step.action = TransactionAction::commit;
  restored.transact(step, {}, world.effects);
  EXPECT_EQ(restored.find(orders)->aside(), 0U);
  EXPECT_EQ(restored.find(orders)->messages.size(), 1U);
  EXPECT_EQ(restored.find(bills)->messages.size(), 1U);
  EXPECT_EQ(broken_invariant(restored), "");
}

}  // namespace
}  // namespace warren::queue
