// Handshake: everything from CONNECT to CONNACK. It authorizes the client, its will and its use of
// an existing session before it opens the session, because that disconnects the current client.
// Owned by the connection; lives on its reactor. Source: MQTT 5.0 §3.1, §3.2.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "broker/net/connection_set.h"
#include "broker/protocols/mqtt/codec/decode.h"
#include "broker/protocols/mqtt/connection_context.h"
#include "broker/protocols/mqtt/session_permissions.h"
#include "broker/protocols/mqtt/will_permission.h"
#include "broker/runtime/timer.h"
#include "broker/service/callback_guard.h"

namespace warren::mqtt {

class Handshake {
 public:
  enum class Step : std::uint8_t { connect, authorizing, opening_session, complete };

  Handshake(ConnectionContext& context, net::BufferedStream& stream);

  Step step() const { return step_; }
  bool has_will() const { return has_will_; }
  // Null unless the client has a will that was authorized.
  WillPermission* will_permission() { return will_permission_.get(); }
  // Call it once the session is closed.
  void drop_will_permission() { will_permission_.reset(); }
  bool may_set_expiry() const { return may_set_expiry_; }
  Decoded<void> on_connect(const Packet& packet, const net::ConnectionSlot& slot);
  // Sends CONNACK, starts the keep-alive and calls `on_accepted`, possibly before it returns. It
  // fails the connection instead if the session has gained a forbidden subscription.
  void on_session_opened(bool is_present, std::function<void()> on_accepted);
  // Sends CONNACK if the client's version can express the reason.
  void refuse(ReasonCode reason, std::string_view text);
  // Stops waiting for the authorizer and for the routing lease.
  void cancel();

  void describe(service::ClientDescription& description) const;

 private:
  // Needed only until CONNACK.
  struct Pending {
    MqttSession::Open session;
    std::string will_routing_key;
    SessionPermissions permissions;
    std::optional<runtime::Timer> lease_retry;
    Connack connack;
    std::function<void()> on_accepted;
    service::CallbackGuard guard;
  };

  Decoded<void> check_admission(const Connect& connect, const net::ConnectionSlot& slot) const;
  void negotiate(const Connect& connect);
  Decoded<void> keep_will(const Will& will);
  void on_login(const std::string& user, const Result<void>& result);
  void on_entered(const Result<void>& result);
  void authorize_will();
  void read_session();
  void authorize_session();
  void authorize_expiry();
  void refuse_session(const Error& error);
  void accept();

  ConnectionContext& context_;
  net::BufferedStream& stream_;
  std::unique_ptr<Pending> pending_;
  std::unique_ptr<WillPermission> will_permission_;
  std::string properties_;  // of CONNECT, for listings
  std::string_view mechanism_;
  const std::uint64_t connected_at_ms_;
  const BootTime started_at_;
  std::uint16_t keep_alive_s_ = 0;
  bool clean_start_ = false, has_will_ = false, may_set_expiry_ = true;
  Step step_ = Step::connect;
};

}  // namespace warren::mqtt
