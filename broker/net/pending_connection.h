// PendingConnection: an accepted connection that has yet to send its PROXY header or to complete
// its TLS handshake. It holds a slot, so it is limited, evicted and drained like any other. It
// keeps itself alive, on the reactor of its stream.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include "broker/base/clock.h"
#include "broker/net/connection_set.h"
#include "broker/net/stream.h"
#include "broker/runtime/timer.h"

namespace warren::net {

class PendingConnection final : public Connection,
                                public std::enable_shared_from_this<PendingConnection> {
 public:
  // Called on success only, and never from inside the two functions that start the work.
  using Ready = std::function<void(Stream, ConnectionSlot)>;

  // `tls` may be null.
  PendingConnection(runtime::Scheduler& reactor, Stream stream, ConnectionSlot slot,
                    std::shared_ptr<tls::ServerContext> tls, Ready ready);

  // The handshake follows, if there is one.
  void start_with_proxy_header(Milliseconds timeout);
  void start_handshake();
  void close() override;

 private:
  void await_header();
  void read_header();
  void refuse(std::string_view reason, bool peer_was_silent);
  void finish();

  Stream stream_;
  ConnectionSlot slot_;
  const std::shared_ptr<tls::ServerContext> tls_;
  Ready ready_;  // null once finished or closed
  runtime::Timer timer_;
  std::string header_;
};

}  // namespace warren::net
