// Finds the oldest messages of a queue on its leader, for listings. It reads only the index and the
// leader's state, and changes nothing. Pure.
#pragma once

#include <array>
#include <cstdint>
#include <optional>

#include "broker/base/ids.h"
#include "broker/queue/index/message_list.h"

namespace warren::queue {

struct DispatchQueue;
struct QueueRecord;

// The first ready and the first unacknowledged message of the highest priority that has either.
using HeadMessages = std::array<std::optional<Message>, 2>;

struct MessageAges {
  // The time since the message entered the queue. Unset if there is none, or its time is unknown.
  std::optional<std::uint64_t> ready_ms, unacknowledged_ms;
  // How long the oldest ready message has waited for a consumer: its age, or the time since its
  // last retry delay. It is 0 in a queue without consumers that will dead-letter it on expiry.
  std::uint64_t overdue_ms = 0;
  HeadMessages heads;
};

// `queue` is null if the leader has no state for the queue. A stream has no ages, and neither has a
// queue whose new leader does not know yet which messages are unacknowledged.
MessageAges ages_of(const QueueRecord& record, const DispatchQueue* queue, Stamp now);

}  // namespace warren::queue
