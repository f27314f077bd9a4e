// SessionSource: a source that reads the messages of an offline MQTT session, by connecting with
// its client id. No other protocol gets all their properties from RabbitMQ. The broker does not
// keep a QoS 0 message that it has sent, so a connection that ends is a drained source, not an
// error: what has arrived must still be moved. One thread.
#pragma once

#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <string>

#include "broker/migration/mqtt/mqtt_connection.h"
#include "broker/migration/mqtt/mqtt_sessions.h"
#include "broker/protocols/mqtt/codec/publish_converter.h"
#include "broker/shovel/transfer_end.h"

namespace warren::migration {

class SessionSource final : public shovel::TransferEnd {
 public:
  // It leaves once `expected` messages have arrived, or no more do. REQUIRES: `queue` has a
  // session.
  SessionSource(std::shared_ptr<shovel::AsyncEvent> event,
                std::shared_ptr<shovel::Allowance> allowance, const Queue& queue,
                std::uint64_t expected);
  ~SessionSource() override { connection_->close(); }

  boost::asio::awaitable<Outcome<>> reopen() override;
  void for_each_body(const std::function<void(shovel::Body&)>& visit) override;
  boost::asio::awaitable<Outcome<>> subscribe(shovel::Subscription) override { return reopen(); }
  // Leaves without waiting for further acknowledgements.
  bool cancel() override;
  void acknowledge_through(const Message& last, std::uint64_t count) override;
  void acknowledge(std::uint64_t tag) override;
  void discard_deliveries() override;
  bool is_drained() override;

  // It cannot be a destination.
  boost::asio::awaitable<Outcome<>> select_confirms() override;
  std::uint64_t publish(const Message&, bool) override;
  bool is_congested() const override { return true; }
  bool is_blocked() const override { return false; }
  bool is_blocked_on_memory() const override { return false; }

 private:
  // While it is `leaving`, QoS 1 messages stay at the source.
  enum class Phase : std::uint8_t { connecting, reading, leaving, ended };
  struct Unacknowledged {
    std::uint64_t tag = 0;
    mqtt::PacketId packet_id = 0;
  };

  amqp_client::BasicConnection& connection() override { return *connection_; }
  bool on_publish(const mqtt::Publish& publish);
  void on_closed(const std::string& reason);
  void leave_when_quiet();

  const std::shared_ptr<shovel::Allowance> allowance_;
  const std::string exchange_;
  const std::uint64_t expected_;
  std::shared_ptr<MqttConnection> connection_;
  mqtt::PublishConverter converter_;
  std::deque<Unacknowledged> unacknowledged_;
  Phase phase_ = Phase::connecting;
  std::uint64_t arrived_ = 0;
  std::optional<std::uint64_t> arrived_at_ping_;
  bool awaits_pong_ = false, discards_deliveries_ = false;
  shovel::Clock::time_point last_activity_, leave_by_;
};

}  // namespace warren::migration
