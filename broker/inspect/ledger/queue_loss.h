// QueueLoss: messages that a queue is losing, or cannot pass on, although nobody configured that.
// Pure values: any thread.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

namespace warren::inspect {

// Each is a finding of the same name.
enum class LossKind : std::uint8_t {
  dead_letters_lost,
  dead_letters_waiting,
  messages_damaged,
  slow_subscriber,        // the broker's own length limit on the QoS 0 queue of an MQTT client
  transient_queue_ended,  // the number of its messages is not known
  count
};

// Why no queue has taken a dead letter.
enum class LetterCause : std::uint8_t { no_exchange, unroutable, refused, cycle };

struct QueueLoss {
  LossKind kind = LossKind::dead_letters_lost;
  std::string vhost, queue;
  std::uint64_t messages = 0;
  // The rest is about dead letters.
  LetterCause cause = LetterCause::no_exchange;  // of the latest one
  std::string exchange = {};
  std::optional<std::string> routing_key = {};  // unset: each message keeps its own
};

}  // namespace warren::inspect
