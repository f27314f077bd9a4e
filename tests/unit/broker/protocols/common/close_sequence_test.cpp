#include "broker/protocols/common/close_sequence.h"

#include <atomic>

#include "broker/protocols/common/client_connection.h"
#include "broker/protocols/common/connection_factory.h"
#include "tests/unit/broker/protocols/common/fixture.h"

namespace warren::protocols {
namespace {

class LetterOutput final : public BoundedOutput {
 public:
  LetterOutput(const ConnectionSettings& settings, net::BufferedStream& stream,
               service::Client& client)
      : BoundedOutput(settings, stream, client.context().memory()) {}

  void write(std::string_view bytes) { buffer().append(bytes); }
  bool has_room() const { return has_room_behind(0); }

 private:
  std::size_t held_bytes() const override { return 0; }
};

class LetterConnection;

// Shared by a test and its connection.
struct LetterScript {
  std::atomic<bool> is_blocked = false, has_work = false, drains = false;
  std::atomic<int> messages = 0, aborts = 0;
  std::shared_ptr<LetterConnection> connection;  // used on the reactor
};

// Each letter is a request: h is the handshake, p a ping, m a message, f asks for more than a
// socket holds, q closes, e is an error that needs the answer a, and x is an error that needs none.
class LetterConnection final : public ClientConnection<ConnectionSettings, LetterOutput>,
                               public std::enable_shared_from_this<LetterConnection> {
 public:
  LetterConnection(const Shared& shared, net::Stream stream, net::ConnectionSlot slot,
                   std::shared_ptr<LetterScript> script)
      : ClientConnection(shared, std::move(stream), std::move(slot)), script_(std::move(script)) {}

  CloseSequence& closing() { return closing_; }
  bool has_room() const { return output_.has_room(); }
  void wake() { client_.work_budget().touch(); }
  // Begins a close in the cluster that is never answered.
  void hold_release() {
    client_.closes().begin([] {});
  }

 private:
  void on_input() override {
    script_->connection = shared_from_this();
    const std::string letters(stream_.input().unread());
    stream_.input().skip(letters.size());
    for (const char letter : letters)
      on_letter(letter);
    wake();
    stream_.read();
  }
  void on_letter(char letter) {
    if (letter == 'a' && closing_.phase() == Phase::awaiting_answer) closing_.hang_up();
    if (!closing_.is_open()) return;
    if (letter == 'h') has_greeted_ = true;
    if (letter == 'p') output_.write("pong");
    if (letter == 'm') ++script_->messages;
    if (letter == 'f') output_.write(std::string(4u << 20, 'f'));
    if (letter == 'q') closing_.finish();
    if (letter == 'e' || letter == 'x') output_.write("error");
    if (letter == 'e') closing_.abort_and_await_answer(std::chrono::hours(2));
    if (letter == 'x') closing_.abort_and_hang_up();
  }
  std::size_t partial_frame_bytes() const override { return 0; }
  void on_turn_end() override {
    if (!script_->has_work) closing_.release();
    go_on();
  }
  void go_on() override { closing_.flush(); }
  void tick(BootTime) override {}
  void on_body(ChannelNumber, const Bytes&, bool) override {}
  void on_ended(const Error&) override { close(); }
  void describe(const service::ListingRequest& request,
                service::ClientDescription& description) const override {
    description.row.state = has_greeted_ ? "running" : "starting";
    describe_transport(request, 0, description);
  }

  bool is_handshake_complete() const override { return has_greeted_; }
  bool keeps_reading() const override { return !script_->is_blocked; }
  void on_socket_lost() override {
    if (closing_.is_open()) closing_.finish();
  }
  void on_closing() override {}
  void abort_channels() override { ++script_->aborts; }
  void on_released() override {
    output_.write("bye");
    if (script_->drains)
      closing_.drain();
    else
      closing_.hang_up();
  }

  const std::shared_ptr<LetterScript> script_;
  bool has_greeted_ = false;
};

class Closing : public ListenerTest {
 protected:
  ~Closing() override {
    tests::run_on(reactor_, [&] {
      if (const auto connection = std::exchange(script_->connection, nullptr)) connection->close();
    });
  }

  void start(std::string_view letters) {
    connect_to(make_connection_factory<LetterConnection>(*contexts_, settings_, script_));
    peer_->send(letters);
    ASSERT_TRUE(tests::eventually(
        [&] { return tests::run_on(reactor_, [&] { return script_->connection != nullptr; }); }));
  }
  Phase phase() {
    return tests::run_on(reactor_, [&] { return script_->connection->closing().phase(); });
  }
  bool reaches(Phase wanted) {
    return tests::eventually([&] { return phase() == wanted; });
  }
  void wake() {
    tests::run_on(reactor_, [&] { script_->connection->wake(); });
  }
  bool is_overdue_after(Milliseconds time) {
    return tests::run_on(reactor_, [&] {
      return script_->connection->closing().check_deadline(reactor_.now() + time);
    });
  }
  void expect_deadline(Milliseconds timeout) {
    EXPECT_FALSE(is_overdue_after(timeout - std::chrono::minutes(30)));
    EXPECT_TRUE(row());
    EXPECT_TRUE(is_overdue_after(timeout));
    EXPECT_EQ(phase(), Phase::closed);
    EXPECT_TRUE(closes());
  }

  const std::shared_ptr<LetterScript> script_ = std::make_shared<LetterScript>();
};

TEST_F(Closing, TheLastFrameFollowsTheClientsWork) {
  script_->has_work = true;
  start("hpq");
  EXPECT_EQ(peer_->receive(), "pong");
  EXPECT_EQ(phase(), Phase::finishing);
  script_->has_work = false;
  wake();
  EXPECT_EQ(peer_->receive(), "bye");
  EXPECT_EQ(peer_->receive(), "<closed>");
  EXPECT_EQ(script_->aborts, 0);
  peer_->close();
  EXPECT_TRUE(closes());
}

TEST_F(Closing, TheBrokerHangsUpWhenItsErrorIsAnswered) {
  start("hem");
  EXPECT_EQ(peer_->receive(), "error");
  EXPECT_EQ(phase(), Phase::awaiting_answer);
  EXPECT_EQ(script_->aborts, 1);
  peer_->send("a");
  EXPECT_EQ(peer_->receive(), "<closed>");
  EXPECT_EQ(script_->messages, 0);
}

TEST_F(Closing, TheWorkOfALostClientIsFinished) {
  script_->has_work = true;
  start("h");
  peer_->close();
  EXPECT_TRUE(reaches(Phase::finishing));
  EXPECT_EQ(script_->aborts, 0);
  script_->has_work = false;
  wake();
  EXPECT_TRUE(closes());
}

TEST_F(Closing, ARunningConnectionHasNoDeadline) {
  start("h");
  EXPECT_FALSE(is_overdue_after(std::chrono::hours(1000)));
}

TEST_F(Closing, TheHandshakeHasADeadline) {
  start("m");
  expect_deadline(settings_.handshake_timeout);
}

TEST_F(Closing, ATickEnforcesTheDeadline) {
  settings_.disconnect_grace = Milliseconds{1};
  start("hx");
  EXPECT_TRUE(closes());
}

TEST_F(Closing, FinishingHasADeadline) {
  script_->has_work = true;
  start("hq");
  EXPECT_EQ(phase(), Phase::finishing);
  expect_deadline(settings_.close_timeout);
  EXPECT_EQ(peer_->receive(), "<closed>");
  EXPECT_EQ(script_->aborts, 1);
}

TEST_F(Closing, ReleasingHasADeadline) {
  start("h");
  tests::run_on(reactor_, [&] { script_->connection->hold_release(); });
  peer_->send("q");
  EXPECT_TRUE(reaches(Phase::releasing));
  expect_deadline(settings_.close_timeout);
  EXPECT_EQ(peer_->receive(), "<closed>");
}

TEST_F(Closing, TheAnswerToAnErrorHasADeadline) {
  start("he");
  expect_deadline(std::chrono::hours(2));
}

TEST_F(Closing, DrainingHasADeadline) {
  script_->drains = true;
  start("hq");
  EXPECT_EQ(peer_->receive(), "bye");
  EXPECT_EQ(phase(), Phase::draining);
  expect_deadline(settings_.disconnect_grace);
}

TEST_F(Closing, APeerThatDoesNotReadIsDroppedAfterTheGrace) {
  start("hfq");
  EXPECT_TRUE(reaches(Phase::hanging_up));
  EXPECT_GT(row().value().unsent_octets, 0u);
  expect_deadline(settings_.disconnect_grace);
}

TEST_F(Closing, APeerThatReadsLateGetsEverythingBeforeTheEnd) {
  start("hfq");
  EXPECT_TRUE(reaches(Phase::hanging_up));
  std::string received;
  for (std::string more = peer_->receive(); !more.starts_with('<'); more = peer_->receive())
    received += more;
  EXPECT_EQ(received.size(), (4u << 20) + 3);
  EXPECT_TRUE(received.ends_with("bye"));
}

TEST_F(Closing, InputIsReadAfterAFailedWrite) {
  start("h");
  fail_answer_to("p");
  EXPECT_EQ(phase(), Phase::open);
  EXPECT_FALSE(tests::run_on(reactor_, [&] { return script_->connection->has_room(); }));
  peer_->send("mm");
  peer_->close();
  EXPECT_TRUE(closes());
  EXPECT_EQ(script_->messages, 2);
}

TEST_F(Closing, ReadingAfterAFailedWriteHasADeadline) {
  start("h");
  fail_answer_to("p");
  expect_deadline(settings_.close_timeout);
}

TEST_F(Closing, AFailedWriteEndsABlockedClient) {
  script_->is_blocked = true;
  start("h");
  fail_answer_to("p");
  EXPECT_TRUE(closes());
}

TEST_F(Closing, AClientThatIsBlockedAfterAFailedWriteIsEnded) {
  start("h");
  fail_answer_to("p");
  script_->is_blocked = true;
  wake();
  EXPECT_TRUE(closes());
}

TEST_F(Closing, AFailedWriteOfTheLastFrameClosesAtOnce) {
  start("h");
  fail_answer_to("q");
  EXPECT_TRUE(closes());
}

}  // namespace
}  // namespace warren::protocols
