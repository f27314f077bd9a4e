// What a protocol and the service exchange about a consumer with link credit. Unlike a prefetch
// count, link credit is used up by deliveries and is not refilled by acks. Plain values.
// AMQP 1.0 §2.6.7.
#pragma once

#include <cstdint>
#include <functional>

namespace warren::service {

// Replaces the previous request.
struct CreditRequest {
  std::uint32_t credit = 0;  // how many more messages may be delivered from now on
  bool drain = false;        // deliver what the queue has, discard the remaining credit, and report
  bool echo = false;         // report in any case
};

struct CreditReport {
  bool drained = false;         // the credit is now 0
  std::uint32_t unused = 0;     // the credit that the drain has discarded
  std::uint64_t available = 0;  // an estimate of the messages that wait for credit
  bool operator==(const CreditReport&) const = default;
};

struct LinkOptions {
  // Called once after a drain or an echo. A drain is reported after its last delivery.
  std::function<void(const CreditReport&)> on_report;
  // Delivers copies that need no ack, and leaves the queue unchanged. Ignored for a stream.
  bool browse = false;
};

}  // namespace warren::service
