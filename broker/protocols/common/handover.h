// Handover: a connection that one protocol passes to another on the same port, after reading its
// first bytes. Used on the connection's reactor.
#pragma once

#include <functional>
#include <memory>
#include <string_view>

#include "broker/net/connection_set.h"
#include "broker/net/input_buffer.h"
#include "broker/net/stream.h"
#include "broker/service/reactor_context.h"

namespace warren::protocols {

struct Handover {
  net::Stream stream;
  net::ConnectionSlot slot;
  std::string_view received;  // valid during the call
  std::shared_ptr<net::InputBudget> input_budget;
  BootTime handshake_deadline;
};

using TakeOver = std::function<void(const std::shared_ptr<service::ReactorContext>&, Handover)>;

}  // namespace warren::protocols
