// The TLS handshake of a connected Transport. Its executor does the I/O, and calls `done` once,
// later. After success the transport is encrypted; after an error it is closed. Closing it ends the
// handshake. It must stay in place until `done` has been called or destroyed.
#pragma once

#include <expected>
#include <functional>
#include <memory>
#include <string>

#include "broker/tls/client_options.h"
#include "broker/tls/session_info.h"

namespace warren::tls {

class ServerContext;
class Transport;

struct HandshakeError {
  std::string text;
  bool peer_was_silent = false;  // it sent nothing, like a load balancer's check of the port
};
using HandshakeResult = std::expected<std::shared_ptr<const SessionInfo>, HandshakeError>;
using HandshakeDone = std::function<void(const HandshakeResult&)>;

// Where keys are computed and files are read. A reactor must use the pool.
enum class ComputeOn : bool { pool, executor };

void async_accept(Transport& transport, const std::shared_ptr<ServerContext>& context,
                  HandshakeDone done);
void async_connect(Transport& transport, const ClientOptions& options, const std::string& host,
                   ComputeOn place, HandshakeDone done);

}  // namespace warren::tls
