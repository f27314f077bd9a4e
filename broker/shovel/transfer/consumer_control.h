// ConsumerControl: decides when a transfer starts and cancels its consumer, and with which
// prefetch. It follows the demand, and lowers the prefetch while too many deliveries are spooled.
// Not all brokers can change the prefetch of a consumer, so that takes a new one. Pure: one thread.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>

namespace warren::shovel {

class ConsumerControl {
 public:
  using Time = std::chrono::steady_clock::time_point;
  enum class State : std::uint8_t { idle, starting, consuming, cancelling };
  enum class Action : std::uint8_t { none, start, cancel };
  enum class Spool : std::uint8_t { empty, in_use, too_large };

  struct Situation {
    bool is_wanted = true;
    bool has_waiting = false;   // messages that are not yet published, or were refused
    std::size_t in_memory = 0;  // unacknowledged messages, without the spooled ones
    Spool spool = Spool::empty;
  };

  // `is_probing`: the prefetch is 1 until on_progress().
  ConsumerControl(std::uint16_t prefetch, bool is_probing)
      : most_(prefetch), wanted_(is_probing ? 1 : prefetch), is_probing_(is_probing) {}

  // The caller must carry out the action, and report its reply.
  Action next(Time now, const Situation& situation);
  void on_started() { state_ = State::consuming; }
  void on_cancelled() { state_ = State::idle; }
  // The destination has accepted a message.
  void on_progress();

  State state() const { return state_; }
  bool awaits_reply() const { return state_ == State::starting || state_ == State::cancelling; }
  // Of the current consumer, or of the one to start.
  std::uint16_t prefetch() const { return prefetch_; }
  bool is_replacing() const { return is_replacing_; }

 private:
  // A lowered prefetch is doubled after this long without a spooled delivery.
  static constexpr std::chrono::seconds calm_period{30};

  void adjust_prefetch(Time now, const Situation& situation);

  const std::uint16_t most_;
  std::uint16_t wanted_, prefetch_ = 0;
  State state_ = State::idle;
  bool is_probing_;
  bool is_replacing_ = false;  // the consumer was cancelled only for its prefetch
  Time calm_since_;
};

}  // namespace warren::shovel
