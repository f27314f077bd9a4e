// DryProbe: tells a source that has no more for a consumer from one that is only slow. It is dry if
// it leaves credit unused while it answers a question, unless the answer says otherwise. Pure: one
// thread.
#pragma once

#include <chrono>
#include <cstdint>

namespace warren::shovel {

class DryProbe {
 public:
  using Time = std::chrono::steady_clock::time_point;
  enum class Step : std::uint8_t { wait, ask, dry };

  // `has_rivals`: the queue had a consumer before this one. A count that includes this one may not
  // show that: RabbitMQ's quorum queues leave out those who wait for a single active consumer.
  explicit DryProbe(bool has_rivals) : has_rivals_(has_rivals) {}

  // `arrived`: deliveries so far. `could_reach`: what the credit allows these to become.
  Step next(Time now, std::uint64_t arrived, std::uint64_t could_reach);
  // The answers: a queue's to a passive declare, a stream's to anything.
  void on_counts(Time now, std::uint64_t messages, std::uint64_t consumers);
  void on_answer(Time now);

 private:
  enum class State : std::uint8_t { unasked, asked, answered };
  struct Question {
    std::uint64_t arrived = 0, could_reach = 0;
    int silent = 0;  // questions in a row before it, since which nothing has arrived
  };

  const bool has_rivals_;
  State state_ = State::unasked;
  Question last_;
  Time judge_at_;
  int patience_ = 0;  // silent questions that the last answer excuses
};

}  // namespace warren::shovel
