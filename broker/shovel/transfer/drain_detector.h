// DrainDetector: distinguishes a drained source from a slow one. The consumer sends a probe, which
// is any request with a reply. The source is drained if it replies but leaves credit unused, unless
// the reply shows that it has more messages. Pure: one thread.
#pragma once

#include <chrono>
#include <cstdint>

namespace warren::shovel {

class DrainDetector {
 public:
  using Time = std::chrono::steady_clock::time_point;
  enum class Step : std::uint8_t { wait, probe, drained };

  // `has_other_consumers` is from before this consumer subscribed. A later count may not show them,
  // because RabbitMQ's quorum queues omit consumers that wait behind a single active consumer.
  explicit DrainDetector(bool has_other_consumers) : has_other_consumers_(has_other_consumers) {}

  // `arrived` is the number of deliveries so far, and `credit_limit` the total that the current
  // credit allows.
  Step next(Time now, std::uint64_t arrived, std::uint64_t credit_limit);
  // The reply to a probe: counts from a queue's passive declare, or any reply from a stream.
  void on_counts(Time now, std::uint64_t messages, std::uint64_t consumers);
  void on_reply(Time now);

 private:
  enum class State : std::uint8_t { idle, probing, answered };
  struct Probe {
    std::uint64_t arrived = 0, credit_limit = 0;
    int silent = 0;  // consecutive earlier probes with no delivery since
  };

  const bool has_other_consumers_;
  State state_ = State::idle;
  Probe last_;
  Time decide_at_;
  int allowed_silent_probes_ = 0;  // according to the last reply
};

}  // namespace warren::shovel
