// MqttConnection: the client's side of an MQTT 5 connection, without a keep-alive. It is open after
// a successful CONNACK. Lives on the thread of its executor. Source: MQTT 5.0 §3.1, §3.2.
#pragma once

#include <functional>
#include <string>
#include <string_view>

#include "broker/amqp_client/basic_connection.h"
#include "broker/protocols/mqtt/codec/decode.h"

namespace warren::migration {

class MqttConnection final : public amqp_client::BasicConnection {
 public:
  // None is called after close().
  struct Handlers {
    // Returning false pauses reading until resume(), which offers the message again.
    std::function<bool(const mqtt::Publish&)> on_publish;
    std::function<void(const mqtt::Packet&)> on_other_packet;
    std::function<void()> on_read;
    std::function<void(const std::string& reason)> on_closed;
  };

  // It continues the session of `client_id`, or has none if `session_expiry_s` is 0.
  MqttConnection(const boost::asio::any_io_executor& executor, std::string client_id,
                 std::uint32_t session_expiry_s, Handlers handlers);

  // These buffer their packet until flush().
  void send(const mqtt::Ack& ack);
  void send(const mqtt::Subscribe& subscribe);
  void ping();

 private:
  void write_greeting(const amqp_client::Uri& uri) override;
  void write_heartbeat() override { ping(); }
  void write_close() override;
  void parse(std::string_view& unread) override;
  void on_read() override { handlers_.on_read(); }
  void on_written(std::size_t) override {}
  void on_closed(const amqp_client::CloseReason& reason) override {
    handlers_.on_closed(reason.summary);
  }
  void handle(const mqtt::Packet& packet);

  const std::string client_id_;
  const std::uint32_t session_expiry_s_;
  const Handlers handlers_;
};

}  // namespace warren::migration
