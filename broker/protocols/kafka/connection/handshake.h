// Handshake: ApiVersions, the SASL requests, and the login of a client that skips SASL. A client
// may repeat SASL later to renew its credentials (KIP-368). Owned by the connection; lives on its
// reactor.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "broker/auth/scram/scram_exchange.h"
#include "broker/protocols/kafka/call.h"
#include "broker/protocols/kafka/codec/messages/api_versions.h"
#include "broker/protocols/kafka/codec/messages/sasl.h"
#include "broker/protocols/kafka/connection/authenticator.h"
#include "broker/protocols/kafka/connection/output.h"
#include "broker/service/client_description.h"

namespace warren::kafka {

class Handshake {
 public:
  Handshake(ConnectionContext& context, Output& output, const net::ConnectionInfo& connection,
            std::optional<std::uint32_t> exceeded_limit);

  // True for the requests that a client may send before its login.
  static bool serves(std::int16_t key);
  void run(const Call<ApiVersionsRequest>& call);
  void run(const Call<SaslHandshakeRequest>& call);
  void run(const Call<SaslAuthenticateRequest>& call);
  // Answers an ApiVersions request of a version that is not served.
  void refuse_api_version(std::int32_t correlation_id);

  // True between a SaslHandshake and the end of its login. No other request may start then.
  bool is_in_sasl() const { return step_ != Step::idle; }
  // After SaslHandshake 0, the mechanism's messages are frames without a header.
  bool expects_bare_message() const { return step_ == Step::bare_message; }
  void on_bare_message(const Bytes& message);

  // Logs in with the client's certificate or as the anonymous user, or fails the connection.
  // REQUIRES: the client has not logged in, and !is_in_sasl().
  void log_in_without_sasl();
  // True for a client that has spoken and would get that login with its next request.
  bool may_skip_sasl() const;
  // True while credentials or a vhost are being checked.
  bool is_waiting() const { return authenticator_.is_waiting(); }

  bool knows_software() const { return !software_name_.empty(); }  // from ApiVersions 3 or later
  void note_client_id(std::string_view id);
  void describe(service::ClientDescription& description) const;

 private:
  enum class Step : std::uint8_t { idle, bare_message, authenticate };
  // Answers one message of the client. `data` is empty after a refusal.
  using Reply = std::function<void(const std::optional<LoginRefusal>&, const std::string& data)>;

  bool has_certificate_login() const;
  void check_message(std::string_view message, const Reply& reply);
  void begin_scram(std::string_view message, const Reply& reply);
  void end_sasl(const Reply& reply, const std::string& data,
                const std::optional<LoginRefusal>& refusal);
  std::int64_t session_lifetime_ms() const;

  ConnectionContext& context_;
  Output& output_;
  const net::ConnectionInfo& connection_;
  Authenticator authenticator_;
  const std::uint64_t connected_at_ms_;
  std::optional<std::string> client_id_;  // unset before the first request
  std::string software_name_, software_version_, mechanism_;
  std::unique_ptr<auth::ScramExchange> scram_;  // between its two rounds
  Step step_ = Step::idle;
};

}  // namespace warren::kafka
