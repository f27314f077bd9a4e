// PendingConnection: an accepted connection that has yet to get room in the LoginBudget, send its
// PROXY header, complete its TLS handshake or upgrade to WebSocket, in this order. It holds a slot,
// so it is limited, evicted and drained like any other. It keeps itself alive, on the reactor of
// its stream.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "broker/base/clock.h"
#include "broker/net/connection_set.h"
#include "broker/net/stream.h"
#include "broker/net/websocket/upgrade.h"
#include "broker/runtime/timer.h"

namespace warren::net {

class PendingConnection final : public Connection,
                                public std::enable_shared_from_this<PendingConnection> {
 public:
  // Called on success only, and never from inside the two functions that start the work.
  using Ready = std::function<void(Stream, ConnectionSlot)>;

  // Each is empty if the listener does not have that handshake.
  struct Handshakes {
    std::optional<Milliseconds> proxy_header_timeout;
    std::shared_ptr<tls::ServerContext> tls;
    std::shared_ptr<const websocket::Options> upgrade;
  };

  PendingConnection(runtime::Scheduler& reactor, Stream stream, ConnectionSlot slot,
                    Handshakes handshakes, Ready ready);

  // REQUIRES: there is a handshake.
  void start();
  // REQUIRES: the slot has a ticket that is not admitted yet.
  void start_when_admitted(Milliseconds timeout);
  void close() override;
  bool awaits_client() override { return stream_.lacks_input(1); }

 private:
  void on_admitted();
  void start_handshakes();
  void await_header();
  void read_header();
  void start_upgrade();
  void await_request();
  void read_request();
  void answer_request();
  void refuse(std::string_view reason, bool peer_was_silent);
  void finish();

  Stream stream_;
  ConnectionSlot slot_;
  const Handshakes handshakes_;
  Ready ready_;  // null once finished or closed
  runtime::Timer timer_;
  std::string header_, request_;
};

}  // namespace warren::net
