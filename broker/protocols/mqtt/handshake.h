// Handshake: everything from CONNECT to CONNACK. It authorizes the client and its will before it
// opens the MQTT session, because that disconnects the session's current client. Owned by the
// connection; lives on its reactor. Source: MQTT 5.0 §3.1, §3.2.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include "broker/mqtt_codec/decode.h"
#include "broker/net/connection_set.h"
#include "broker/protocols/mqtt/connection_context.h"
#include "broker/service/callback_guard.h"

namespace warren::mqtt {

class Handshake {
 public:
  enum class Step : std::uint8_t { connect, authorizing, opening_session, complete };

  Handshake(ConnectionContext& context, net::BufferedStream& stream);

  Step step() const { return step_; }
  Decoded<void> on_connect(const Packet& packet, const net::ConnectionSlot& slot);
  // Sends CONNACK and starts the keep-alive. Called once the MQTT session is open.
  void accept(bool session_present);
  // Sends CONNACK if the client's version can express the reason.
  void refuse(ReasonCode reason, std::string_view text);
  // Ignores an outstanding decision about the will.
  void cancel() {
    if (pending_) pending_->guard.cut();
  }

  void describe(service::ClientDescription& description) const;

 private:
  // Needed only until CONNACK.
  struct Pending {
    service::MqttSession::Open session;
    std::string will_routing_key;
    Connack connack;
    service::CallbackGuard guard;
  };

  Decoded<void> check_admission(const Connect& connect, const net::ConnectionSlot& slot) const;
  void negotiate(const Connect& connect);
  Decoded<void> keep_will(const Will& will);
  void on_login(const std::string& user, const Result<void>& result);
  void on_entered(const Result<void>& result);
  void open_session();

  ConnectionContext& context_;
  net::BufferedStream& stream_;
  std::unique_ptr<Pending> pending_;
  std::string properties_;  // of CONNECT, for listings
  std::string_view mechanism_;
  const std::uint64_t connected_at_ms_;
  std::uint16_t keep_alive_s_ = 0;
  bool clean_start_ = false, has_will_ = false;  // for listings
  Step step_ = Step::connect;
};

}  // namespace warren::mqtt
