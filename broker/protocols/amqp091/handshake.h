// Handshake: handles connection.start, secure, tune and open, and later update-secret. It
// negotiates the connection's parameters. Owned by the connection; lives on its reactor. Source:
// AMQP 0-9-1 §1.4, §2.2.4, and RabbitMQ's capabilities.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include "broker/amqp_codec/methods.h"
#include "broker/net/buffered_stream.h"
#include "broker/protocols/amqp091/input.h"
#include "broker/protocols/amqp091/output.h"
#include "broker/service/client.h"

namespace warren::amqp091 {

// What the client says it understands.
struct Capabilities {
  bool consumer_cancel_notify = false;
  bool connection_blocked = false;
  bool authentication_failure_close = false;
  bool blocked_updates = false;  // connection.blocked again when its reason changes
  bool native_frames = false;    // see amqp_codec/native_frames.h
  bool selective_retry = false;  // see amqp_codec/retry_frames.h
};

class Handshake {
 public:
  enum class Step : std::uint8_t {
    header,
    starting,
    securing,
    authenticating,
    denied,
    tuning,
    opening,
    entering,
    running
  };
  // Receives the error of a method that on_method() had accepted.
  using OnError = std::function<void(const Error&, const amqp::MethodInfo&)>;
  // The connection's. They outlive this.
  struct Transport {
    net::BufferedStream& stream;
    Input& input;
    Output& output;
  };

  // `exceeded_limit`: the node's connection limit, if this client is over it. Then connection.open
  // is refused.
  Handshake(const Settings& settings, service::Client& client, Transport transport,
            std::optional<std::uint32_t> exceeded_limit, OnError on_error);

  // The protocol header has come.
  void start();
  // Any method of channel 0 but connection.close. An error ends the connection. After wrong
  // credentials the step is `denied`.
  Result<void> on_method(const amqp::Method& method);

  Step step() const { return step_; }
  // No further method may be passed until the login, the vhost check or the check of a new secret
  // has a result.
  bool is_waiting() const {
    return step_ == Step::authenticating || step_ == Step::entering || is_renewing_;
  }
  std::string_view step_name() const;
  const Capabilities& peer_can() const { return peer_can_; }
  std::uint16_t channel_max() const { return tuned_.channel_max; }
  // Adds what was negotiated.
  void describe(service::ClientDescription& description) const;

 private:
  Result<void> on_start_ok(const amqp::ConnectionStartOk& method);
  Result<void> on_response(std::string_view response, const amqp::MethodInfo& method);
  void on_login(const std::string& user, const amqp::MethodInfo& method,
                const Result<void>& result);
  Result<void> on_tune_ok(const amqp::ConnectionTuneOk& method);
  Result<void> on_open(const amqp::ConnectionOpen& method);
  void on_entered(const Result<void>& result);
  Result<void> on_update_secret(const amqp::ConnectionUpdateSecret& method);
  void on_renewed(const Result<void>& result);

  const Settings& settings_;
  const std::optional<std::uint32_t> exceeded_limit_;
  const std::uint64_t connected_at_ms_;
  service::Client& client_;
  net::BufferedStream& stream_;
  Input& input_;
  Output& output_;
  const OnError on_error_;
  auth::SaslExchange sasl_;  // set until it has returned the credentials
  Step step_ = Step::header;
  bool is_renewing_ = false;
  Capabilities peer_can_;
  std::string mechanism_;
  std::string client_properties_;  // encoded: a fifth of the memory
  amqp::ConnectionTuneOk tuned_;
};

}  // namespace warren::amqp091
