// WriteQueue: the messages that wait for one direction of one gRPC stream, which writes one at a
// time. Those that gather behind a write become one message, for gRPC's price is by the message.
// They keep their order, but for those that may be late: others overtake them, so that nobody waits
// for the parts of somebody's large bodies. Owned by a Stream; pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <utility>

#include "broker/peers/slices.h"

namespace warren::peers {

enum class Order : std::uint8_t { kept, may_be_late };

class WriteQueue {
 public:
  // Bounds what waits for a peer that does not read. One message alone may be larger.
  static constexpr std::size_t max_pending_bytes = 128u << 20;
  // So many messages overtake one that may be late, and no more.
  static constexpr int most_overtaking = 16;
  // A gathered message is not made larger than this by another.
  static constexpr std::size_t gather_bytes = 256u << 10;

  // False: it is full.
  bool push(Slices message, Order order) {
    if (bytes_ > 0 && bytes_ + message.size() > max_pending_bytes) return false;
    bytes_ += message.size();
    if (order == Order::may_be_late)
      late_.push_back(std::move(message));
    else if (ordered_.empty() || ordered_.back().size() + message.size() > gather_bytes)
      ordered_.push_back(std::move(message));
    else
      ordered_.back().add(std::move(message));
    return true;
  }

  std::optional<Slices> take() {
    const bool late = ordered_.empty() || (!late_.empty() && overtaking_ == most_overtaking);
    std::deque<Slices>& from = late ? late_ : ordered_;
    if (from.empty()) return std::nullopt;
    overtaking_ = late || late_.empty() ? 0 : overtaking_ + 1;
    Slices next = std::move(from.front());
    from.pop_front();
    bytes_ -= next.size();
    return next;
  }

 private:
  std::deque<Slices> ordered_, late_;
  int overtaking_ = 0;  // since one of the late was taken
  std::size_t bytes_ = 0;
};

}  // namespace warren::peers
