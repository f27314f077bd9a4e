// UnusedDeliverySink: the DeliverySink of a channel that only publishes. It has no state.
#pragma once

#include <cstdint>
#include <string>

#include "broker/service/sinks.h"

namespace warren::protocols {

class UnusedDeliverySink : public service::DeliverySink {
 private:
  bool has_room() const final { return false; }
  void deliver(const service::OutgoingMessage&) final {}
  std::uint64_t written_bytes() const final { return 0; }
  bool supports_cancel_notify() const final { return false; }
  void on_cancelled(const std::string&) final {}
};

}  // namespace warren::protocols
