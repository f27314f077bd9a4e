// Authenticator: logs a connection in and enters its vhost, or renews its credentials. It knows no
// requests. Owned by the Handshake; lives on its reactor.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>

#include "broker/auth/credentials.h"
#include "broker/protocols/kafka/connection_context.h"

namespace warren::kafka {

struct LoginRefusal {
  std::string reason;  // for the log
  // Empty if a later attempt may succeed. Clients give up after a refusal that they are told, and
  // retry after a closed connection.
  std::string for_client{};
};

class Authenticator {
 public:
  using Decided = std::function<void(const std::optional<LoginRefusal>&)>;

  // `exceeded_limit` is set if the node has too many connections.
  Authenticator(ConnectionContext& context, const net::ConnectionInfo& connection,
                std::optional<std::uint32_t> exceeded_limit)
      : context_(context), connection_(connection), exceeded_limit_(exceeded_limit) {}

  // After a first success, the user and the vhost must stay the same. `decided` may run before this
  // returns, and does not run once the connection has ended. REQUIRES: !is_waiting().
  void authenticate(const auth::Credentials& credentials, std::string vhost, Decided decided);
  bool is_waiting() const { return decided_ != nullptr; }

 private:
  void log_in(const auth::Credentials& credentials);
  void on_logged_in(const std::string& user, const Result<void>& result);
  void on_entered(const Result<void>& result);
  void renew(const auth::Credentials& credentials);
  void on_verified(const auth::Credentials& credentials, const Result<auth::Identity>& user);
  void refuse_credentials(const std::string& user, const Error& error);
  void decide(const std::optional<LoginRefusal>& refusal);

  ConnectionContext& context_;
  const net::ConnectionInfo& connection_;
  const std::optional<std::uint32_t> exceeded_limit_;
  std::string vhost_;
  Decided decided_;
};

}  // namespace warren::kafka
