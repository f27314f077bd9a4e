// Where the tracked consumers of a stream begin, told and set over the link.
#include "tests/unit/broker/queue_group/link_fixture.h"

namespace warren::queue_group {
namespace {

class Offsets : public Link {
 protected:
  // Three messages, and three more five seconds later.
  void SetUp() override {
    use("log", {{"x-queue-type", "longstr", "stream"}});
    for (const char* body : {"0", "1", "2", "3", "4", "5"}) {
      if (*body == '3') wait(5s);
      publish(body);
      settle();
    }
  }
  void use(const std::string& name, catalog::Arguments arguments) {
    q = fixture.declare(name, false, std::move(arguments));
    leader.set_catalog(fixture.snapshot(), {});
    client.set_catalog_index(fixture.index());
  }
  void wait(BootTime time) {
    now += time;
    settle();
  }
  void lead(Term term) {
    leader.lead(term, now);
    client.connect(now);
    settle();
  }

  // The answer: "reader 3 ", an error, or nothing yet.
  std::string said() const {
    if (!answer) return "nothing yet";
    if (!*answer) return std::to_string(static_cast<int>(answer->error().code));
    std::string all;
    for (const ReaderOffset& reader : **answer)
      all += reader.consumer + " " + std::to_string(reader.next.value) + " ";
    return all;
  }
  std::string ask(std::optional<OffsetReset> reset = {}) {
    answer.reset();
    client.ask(
        queue_group::Offsets{q, std::move(reset)},
        [this](Result<ReaderOffsets> given) { answer = std::move(given); }, now);
    settle();
    return said();
  }
  std::string reset(StreamPoint from, std::uint64_t at = 0, std::string consumer = "reader") {
    return ask(OffsetReset{std::move(consumer), {.from = from, .at = at, .filters = {}}});
  }

  ConsumerNumber read(std::uint32_t prefetch = 10) {
    deliveries.clear();
    return consume(prefetch,
                   StreamReading{.from = StreamPoint::first, .tracked = true, .filters = {}});
  }
  void acknowledge(ConsumerNumber number, std::vector<Ordinal> offsets) {
    client.grant(Acknowledge{number, offsets, true}, now);
    settle();
  }
  void cancel(ConsumerNumber number) {
    client.ask(Cancel{number}, [] {}, now);
    settle();
  }
  std::optional<Ordinal> committed() const {
    return leader.state.machine().find(q)->stream->read_through("reader");
  }

  std::optional<Result<ReaderOffsets>> answer;
};

TEST_F(Offsets, OfOneThatIsGoneAreSetBackAndItReadsAgain) {
  EXPECT_EQ(ask(), "");
  const ConsumerNumber number = read();
  acknowledge(number, {Ordinal(0), Ordinal(1), Ordinal(2)});
  EXPECT_EQ(ask(), "reader 3 ");
  cancel(number);
  EXPECT_EQ(reset(StreamPoint::offset, 1), "reader 1 ");
  EXPECT_EQ(committed(), Ordinal(1));
  EXPECT_EQ(ask(), "reader 1 ");
  const ConsumerNumber next = read();
  ASSERT_EQ(deliveries.size(), 5u);
  EXPECT_EQ(deliveries[0].offset, Ordinal(1));
  acknowledge(next, {Ordinal(1)});
  EXPECT_EQ(ask(), "reader 2 ") << "and goes on from there";
}

TEST_F(Offsets, AreWithinWhatThereIs) {
  EXPECT_EQ(reset(StreamPoint::first), "reader 0 ") << "nobody has read by that tag yet";
  EXPECT_EQ(reset(StreamPoint::last), "reader 5 ");
  EXPECT_EQ(reset(StreamPoint::next), "reader 6 ");
  EXPECT_EQ(reset(StreamPoint::offset, 99), "reader 6 ");
  EXPECT_EQ(reset(StreamPoint::time, 4000), "reader 3 ");
  EXPECT_EQ(reset(StreamPoint::time, 4000), "reader 3 ") << "said again";
  EXPECT_EQ(reset(StreamPoint::time, 1'000'000), "reader 6 ");
}

TEST_F(Offsets, AreAnsweredOnceTheyAreCommitted) {
  leader.slow_log = true;
  EXPECT_EQ(reset(StreamPoint::last), "nothing yet");
  const ConsumerNumber number = read();
  ASSERT_EQ(deliveries.size(), 1u) << "who comes meanwhile begins there all the same";
  acknowledge(number, {Ordinal(5)});
  leader.slow_log = false;
  settle();
  EXPECT_EQ(said(), "reader 5 ");
  wait(250ms);
  EXPECT_EQ(committed(), Ordinal(6));
}

TEST_F(Offsets, ThatTheLastLeaderDidNotCommitAreSetByTheNext) {
  leader.slow_log = true;
  EXPECT_EQ(reset(StreamPoint::last), "nothing yet");
  leader.proposed.clear();
  leader.slow_log = false;
  lead(Term(2));
  EXPECT_EQ(said(), "nothing yet") << "those who read may not be back";
  wait(2s);
  EXPECT_EQ(said(), "reader 5 ");
  lead(Term(3));
  EXPECT_EQ(ask(), "reader 5 ");
}

TEST_F(Offsets, AreNotSetWhileSomebodyReadsByThem) {
  const ConsumerNumber number = read();
  EXPECT_EQ(reset(StreamPoint::last), "406");
  EXPECT_EQ(reset(StreamPoint::last, 0, "other"), "other 5 ");
  lead(Term(2));
  wait(2s);
  EXPECT_EQ(reset(StreamPoint::last), "406");
  cancel(number);
  consume(1, StreamReading{.from = StreamPoint::first, .filters = {}});
  EXPECT_EQ(reset(StreamPoint::last), "reader 5 ") << "this one is not tracked";
}

TEST_F(Offsets, AreNotMovedByWhatIsAcknowledgedTooLate) {
  const ConsumerNumber number = read();
  cancel(number);
  acknowledge(number, {Ordinal(0), Ordinal(1)});
  EXPECT_EQ(ask(), "reader 2 ");
  EXPECT_EQ(reset(StreamPoint::first), "reader 0 ");
  acknowledge(number, {Ordinal(2), Ordinal(3)});
  wait(250ms);
  EXPECT_EQ(committed(), Ordinal(0));
  EXPECT_EQ(ask(), "reader 0 ");
}

TEST_F(Offsets, OfConsumersThatTakeTurnsAreOne) {
  use("turns",
      {{"x-queue-type", "longstr", "stream"}, {"x-single-active-consumer", "bool", "true"}});
  for (const char* body : {"0", "1", "2"})
    publish(body);
  settle();
  const ConsumerNumber number = read();
  acknowledge(number, {Ordinal(0), Ordinal(1)});
  EXPECT_EQ(ask(), " 2 ");
  EXPECT_EQ(reset(StreamPoint::first, 0, ""), "406") << "it reads";
  cancel(number);
  EXPECT_EQ(reset(StreamPoint::first), "406") << "a name";
  EXPECT_EQ(reset(StreamPoint::first, 0, ""), " 0 ");
  read();
  EXPECT_EQ(deliveries.size(), 3u);
}

TEST_F(Offsets, AreOfStreamsAndOfConsumersWithAName) {
  EXPECT_EQ(reset(StreamPoint::first, 0, ""), "406");
  use("plain", {});
  EXPECT_EQ(ask(), "406");
  q = QueueId(1);
  EXPECT_EQ(ask(), "404");
}

}  // namespace
}  // namespace warren::queue_group
