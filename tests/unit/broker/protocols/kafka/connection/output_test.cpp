#include "broker/protocols/kafka/connection/output.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "broker/service/reactor_contexts.h"
#include "tests/support/fake_connection.h"
#include "tests/support/fake_door.h"
#include "tests/support/guests.h"
#include "tests/unit/broker/net/stream_pair.h"

namespace warren::kafka {
namespace {

constexpr std::size_t output_test_part_bytes = 64u << 10;

// Its parts consist of 'a', then of 'b', and so on.
struct LetterBody final : LargeBody {
  LetterBody(runtime::Reactor& scheduler, int count) : reactor(scheduler), available(count) {}
  void read_next(Done<Bytes> done) override {
    Result<Bytes> part = fail(ReplyCode::not_found, "it was deleted");
    if (reads < available) part = Bytes(std::string(output_test_part_bytes, 'a' + reads % 26));
    ++reads;
    reactor.post([done, part] { done(part); });
  }

  runtime::Reactor& reactor;
  int available, reads = 0;
};

// Stands for the connection, whose turns end on each tick here.
struct OutputOwner final : net::BufferedStream::Owner {
  OutputOwner(const std::shared_ptr<service::ReactorContext>& context, const Settings& settings,
              net::Stream socket)
      : connection(context, "test", "guest"),
        stream(std::move(socket), context->io_reactor(), budget, settings.stall_timeout),
        output(settings, stream, connection.client),
        timer(context->reactor()) {
    timer.start_every(Milliseconds{1}, [this] { go_on(); });
  }
  void go_on() {
    output.go_on();
    most_unsent = std::max(most_unsent, output.size());
    output.flush();
  }
  void on_input() override {}
  void on_written() override { go_on(); }
  void on_broken(std::string_view) override {}
  std::size_t partial_frame_bytes() const override { return 0; }

  net::InputBudget budget{4096, 4096};
  tests::FakeConnection connection;
  net::BufferedStream stream;
  Output output;
  runtime::Timer timer;
  std::size_t most_unsent = 0;
};

class KafkaOutput : public testing::Test {
 protected:
  KafkaOutput() { settings_.body_ahead_bytes = output_test_part_bytes; }
  ~KafkaOutput() override {
    door_.run([&] { std::exchange(owner_, nullptr)->output.close(); });
    tests::eventually([&] { return tests::run_on(reactor_, [&] { return alive_.expired(); }); });
    reactor_.stop();
  }

  // The response is "<", a body of that many parts, and ">".
  void send_body(int parts, int available) {
    body_ = std::make_shared<LetterBody>(reactor_, available);
    door_.run([&] {
      alive_ = owner_ = std::make_shared<OutputOwner>(contexts_.all().front(), settings_,
                                                      std::move(pair_.stream));
      owner_->stream.start(owner_);
      Pieces response;
      response.append("<");
      response.append(body_, parts * output_test_part_bytes);
      response.append(">");
      owner_->output.send(std::move(response));
    });
  }

  Settings settings_;
  tests::Guests guests_;
  runtime::Reactor reactor_{"test"};
  tests::FakeDoor door_{reactor_};
  service::ReactorContexts contexts_{{{reactor_, door_, door_}}, settings_, guests_};
  net::StreamPair pair_ = net::make_stream_pair(reactor_.io());
  std::shared_ptr<LetterBody> body_;
  std::shared_ptr<OutputOwner> owner_;
  std::weak_ptr<OutputOwner> alive_;
};

TEST_F(KafkaOutput, ReadsALargeBodyOnlyAsFastAsTheClientDoes) {
  constexpr int parts = 20;
  send_body(parts, parts);
  ASSERT_TRUE(tests::eventually(
      [&] { return tests::run_on(reactor_, [&] { return !owner_->output.wants_parts(); }); }));
  EXPECT_FALSE(tests::run_on(reactor_, [&] { return owner_->output.has_room(); }));
  std::string expected = "<", received;
  for (int part = 0; part < parts; ++part)
    expected.append(output_test_part_bytes, static_cast<char>('a' + part));
  expected += '>';
  while (received.size() < expected.size() && !received.ends_with("<timeout>"))
    received += pair_.peer.receive();
  EXPECT_TRUE(received == expected);
  door_.run([&] {
    EXPECT_LE(owner_->most_unsent, 2 * output_test_part_bytes + 1);
    EXPECT_TRUE(owner_->output.has_room());
  });
}

TEST_F(KafkaOutput, ABodyThatCannotBeReadEndsTheConnection) {
  send_body(2, 0);
  EXPECT_TRUE(tests::eventually([&] {
    return tests::run_on(reactor_,
                         [&] { return owner_->connection.ended.contains("it was deleted"); });
  }));
}

}  // namespace
}  // namespace warren::kafka
