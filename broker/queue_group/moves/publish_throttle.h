// PublishThrottle: slows down the publishers of a moving queue that outrun its copy. Their batches
// wait at the leader, so their sessions apply the usual back-pressure. A part of EntryBuilder;
// pure.
#pragma once

#include <algorithm>
#include <cstdint>
#include <span>
#include <variant>

#include "broker/base/clock.h"
#include "broker/queue/client_command.h"

namespace warren::queue_group {

class PublishThrottle {
 public:
  // The work for a message beside its body, expressed in bytes.
  static constexpr std::uint64_t message_cost = 256;

  // Lets `bytes` more into the queue. The throttle ends at `until` unless this is called again, so
  // that a copy which has stalled stops nobody.
  void allow(QueueId queue, std::uint64_t bytes, BootTime until) {
    constexpr std::int64_t max_credit = 1 << 20;
    queue_ = queue;
    until_ = until;
    credit_ = std::min(credit_ + static_cast<std::int64_t>(bytes), max_credit);
  }
  void end() { *this = PublishThrottle(); }
  BootTime next_deadline() const { return queue_ ? until_ : never; }
  void tick(BootTime now) {
    if (queue_ && until_ <= now) end();
  }

  // If this returns true, the batch is counted and must be taken.
  bool admits(std::span<const queue::ClientCommand> batch) {
    if (!queue_) return true;
    std::uint64_t bytes = 0;
    for (const queue::ClientCommand& command : batch)
      if (const auto* publish = std::get_if<queue::Publish>(&command);
          publish != nullptr && std::ranges::count(publish->queues, queue_) > 0)
        bytes += publish->content.size() + publish->upload_octets + message_cost;
    if (bytes > 0 && credit_ <= 0) return false;
    credit_ -= static_cast<std::int64_t>(bytes);
    return true;
  }

 private:
  QueueId queue_;
  BootTime until_{0};
  std::int64_t credit_ = 0;
};

}  // namespace warren::queue_group
