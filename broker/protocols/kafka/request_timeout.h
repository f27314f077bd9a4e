// RequestTimeout: measures the timeout_ms of a connection's current request, for the requests that
// change topics. A part of the connection; lives on its reactor.
#pragma once

#include <cstdint>
#include <utility>

#include "broker/protocols/kafka/connection_context.h"
#include "broker/runtime/timer.h"

namespace warren::kafka {

class RequestTimeout final : public ConnectionPart {
 public:
  explicit RequestTimeout(ConnectionContext& context) : timer_(context.node().reactor()) {}

  // Without a positive timeout, only the node's own limits apply. Clients send 0 by default, and
  // expect to find their change afterwards.
  void start(std::int32_t timeout_ms, runtime::Task expired) {
    if (timeout_ms > 0) timer_.start(Milliseconds(timeout_ms), std::move(expired));
  }
  void cancel() { timer_.cancel(); }

 private:
  runtime::Timer timer_;
};

}  // namespace warren::kafka
