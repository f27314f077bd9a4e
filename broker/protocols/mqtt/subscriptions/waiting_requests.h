// WaitingRequests: the SUBSCRIBE and UNSUBSCRIBE packets that a connection has read and not begun.
// It decides which of them are committed together. Owned by Subscriptions; pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "broker/base/fifo.h"
#include "broker/protocols/mqtt/codec/packets.h"

namespace warren::mqtt {

struct SubscriptionRequest {
  struct Entry {
    std::string filter;
    SubscriptionOptions options;
  };
  bool subscribes = true;
  PacketId packet_id = 0;
  std::uint32_t subscription_id = 0;
  std::vector<Entry> entries;
};

class WaitingRequests {
 public:
  // A batch is one log entry for each queue, and a reactor applies it without a break.
  static constexpr std::size_t max_batch_bytes = 128u << 10;
  // Enough for some ten thousand filters.
  static constexpr std::size_t max_bytes = 2u << 20;

  void add(const Subscribe& packet);
  void add(const Unsubscribe& packet);
  bool empty() const { return requests_.empty(); }
  bool is_full() const { return bytes_ >= max_bytes; }
  // Takes the oldest requests, and at least one. It stops before one that may name a subscription
  // of an earlier one, so their order has no effect. REQUIRES: not empty().
  std::vector<SubscriptionRequest> take_batch(bool sparkplug);

 private:
  void push(SubscriptionRequest request);

  Fifo<SubscriptionRequest> requests_;
  std::size_t bytes_ = 0;
};

}  // namespace warren::mqtt
