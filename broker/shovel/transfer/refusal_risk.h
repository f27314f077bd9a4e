// RefusalRisk: decides which messages are published alone. A broker refuses a message by closing
// the channel. That loses the confirms of earlier messages, which are then published twice. A
// message therefore waits for all confirms if it differs from all earlier ones in something that
// brokers check: its user_id, its exchange, or a larger size. Pure: one thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <set>
#include <string>

#include "broker/shovel/message.h"

namespace warren::shovel {

class RefusalRisk {
 public:
  // `unconfirmed` is the number of messages in flight. REQUIRES: if this returns true, the caller
  // publishes the message.
  bool may_publish(const Message& message, std::size_t unconfirmed);

 private:
  using Names = std::set<std::string, std::less<>>;

  Names user_ids_, exchanges_;
  std::uint64_t largest_body_ = 0, largest_properties_ = 0;
  bool last_was_risky_ = false;
};

}  // namespace warren::shovel
