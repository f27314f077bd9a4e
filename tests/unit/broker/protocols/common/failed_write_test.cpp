// The real front ends carry out what a client sends after the broker has failed to write to it.
#include "broker/amqp10_codec/frame.h"
#include "broker/protocols/amqp091/connection_factory.h"
#include "broker/protocols/amqp10/connection_factory.h"
#include "broker/protocols/stomp/connection_factory.h"
#include "tests/unit/broker/protocols/amqp091/client.h"
#include "tests/unit/broker/protocols/common/fixture.h"

namespace warren::protocols {
namespace {

using namespace std::string_view_literals;

class FailedWrite : public ListenerTest {
 protected:
  void connect_to_amqp() {
    connect_to(amqp091::connection_factory(*contexts_, {settings_},
                                           amqp10::connection_factory({settings_})));
  }
  std::size_t ready_after_disconnect() {
    peer_->close();
    EXPECT_TRUE(closes());
    return tests::run_on(reactor_, [&] { return door_.ready("q"); });
  }
  template <typename Performative>
  static std::string amqp10_frame(std::uint16_t channel, const Performative& performative) {
    amqp::OutputBuffer out;
    amqp10::FrameWriter(out).write(channel, performative);
    return out.to_string();
  }
};

TEST_F(FailedWrite, Amqp091PublishesTheRemainingMessages) {
  using amqp091::Client;
  connect_to_amqp();
  peer_->send(std::string(amqp::protocol_header) +
              Client::frame(0, Client::plain("guest", "guest")) +
              Client::frame(0, amqp::ConnectionTuneOk{2047, 131072, 0}) +
              Client::frame(0, amqp::ConnectionOpen{"/", "", false}));
  fail_answer_to(
      Client::frame(1, amqp::ChannelOpen{}) +
      Client::frame(1, amqp::QueueDeclare{0, "q", false, true, false, false, false, {}}));
  peer_->send(Client::publish_frames(1, {0, "", "q", false, false}, "late"));
  EXPECT_EQ(ready_after_disconnect(), 1u);
}

TEST_F(FailedWrite, Amqp10HandlesTheRemainingFrames) {
  door_.run([&] { door_.apply(catalog::RaiseLevel{catalog::Level(3)}); });
  connect_to_amqp();
  amqp::OutputBuffer login;
  amqp10::FrameWriter(login).write_sasl(amqp10::SaslInit{"PLAIN", "\0guest\0guest"sv});
  peer_->send(std::string(amqp10::sasl_protocol_header) + login.to_string() +
              std::string(amqp10::amqp_protocol_header) + amqp10_frame(0, amqp10::Open{"client"}));
  fail_answer_to(amqp10_frame(0, amqp10::Begin{}));
  peer_->send(amqp10_frame(1, amqp10::Begin{}));
  EXPECT_TRUE(tests::eventually([&] {
    const auto now = row();
    return now && now->channels == 2;
  }));
  peer_->close();
  EXPECT_TRUE(closes());
}

TEST_F(FailedWrite, StompPublishesTheRemainingMessages) {
  connect_to(stomp::connection_factory(*contexts_, {settings_}));
  peer_->send("CONNECT\nlogin:guest\npasscode:guest\n\n\0"sv);
  fail_answer_to("SEND\ndestination:/queue/q\nreceipt:1\n\nearly\0"sv);
  peer_->send("SEND\ndestination:/queue/q\n\nlate\0"sv);
  EXPECT_EQ(ready_after_disconnect(), 2u);
}

}  // namespace
}  // namespace warren::protocols
