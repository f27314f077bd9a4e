// Handshake: handles CONNECT. It chooses the credentials, logs in and enters the vhost. Owned by
// the connection; lives on its reactor. Source: STOMP 1.2, "Connecting".
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>

#include "broker/protocols/stomp/codec/negotiation.h"
#include "broker/protocols/stomp/connection_context.h"

namespace warren::stomp {

class Handshake {
 public:
  Handshake(ConnectionContext& context, net::BufferedStream& stream,
            std::function<void()> on_connected);

  // Takes the client's first frame. Errors are fatal, and later ones go to the context.
  Checked<void> start(const Head& first);
  bool has_started() const { return !mechanism_.empty(); }
  void describe(service::ClientDescription& description) const;

 private:
  std::optional<std::string_view> value_of(const Head& connect, std::string_view name) const;
  auth::Credentials choose_credentials(const Head& connect);
  void on_login(const std::string& user, const std::string& vhost, const Result<void>& result);
  void on_entered(const std::string& vhost, Result<void> result);
  void refuse(std::string detail, const Error& cause);
  void write_connected();
  std::string protocol_name() const;

  ConnectionContext& context_;
  net::BufferedStream& stream_;
  const std::function<void()> on_connected_;
  const std::uint64_t connected_at_ms_;
  Negotiated negotiated_;
  std::string_view mechanism_;  // the source of the credentials, as RabbitMQ lists it
  bool is_implicit_ = false;
};

}  // namespace warren::stomp
