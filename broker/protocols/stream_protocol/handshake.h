// Handshake: the commands from PeerProperties to Open, and a later SaslAuthenticate that renews the
// client's credentials. Owned by the connection; lives on its reactor.
#pragma once

#include <cstdint>
#include <functional>
#include <string>

#include "broker/auth/sasl.h"
#include "broker/protocols/stream_protocol/connection_context.h"
#include "broker/service/callback_guard.h"
#include "broker/service/client_description.h"

namespace warren::stream_protocol {

class Handshake {
 public:
  // `exceeded_limit` is set if the node has too many connections. `on_admitted` is called after
  // Open, and after each renewal.
  Handshake(ConnectionContext& context, net::BufferedStream& stream,
            std::optional<std::uint32_t> exceeded_limit, std::function<void()> on_admitted);

  // Returns false if the frame is malformed, or not the one that is due. REQUIRES: !is_waiting().
  bool on_frame(const Frame& frame);
  // True while credentials or a vhost are being checked.
  bool is_waiting() const { return is_waiting_; }
  void cancel() { guard_.cut(); }
  void describe(service::ClientDescription& description) const;

 private:
  enum class Step : std::uint8_t { properties, mechanisms, login, tune, open, done };

  template <typename Command>
  bool run_if(Step step, const Frame& frame);
  void run(const PeerProperties& command);
  void run(const SaslHandshake& command);
  void run(const SaslAuthenticate& command);
  void run(const Tune& command);
  void run(const Open& command);
  bool offers(const auth::SaslMechanism& mechanism) const;
  void on_login(const std::string& user, const Result<void>& result);
  void on_entered(const Result<void>& result);
  void renew(const auth::Credentials& credentials);
  void on_verified(const auth::Credentials& credentials, const Result<auth::Identity>& user);
  void refuse(Key key, Code code, const std::string& reason);

  ConnectionContext& context_;
  net::BufferedStream& stream_;
  const std::optional<std::uint32_t> exceeded_limit_;
  const std::function<void()> on_admitted_;
  const std::uint64_t connected_at_ms_;
  Properties client_properties_;
  std::string mechanism_;
  auth::SaslExchange sasl_;        // null between exchanges
  std::uint32_t correlation_ = 0;  // of the request that is being answered
  Step step_ = Step::properties;
  bool is_waiting_ = false;
  service::CallbackGuard guard_;
};

}  // namespace warren::stream_protocol
