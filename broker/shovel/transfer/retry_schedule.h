// RetrySchedule: decides when to republish messages that the destination refused, and how many at
// once. It probes with one message, and pauses longer after each refusal. Pure: one thread.
#pragma once

#include <chrono>
#include <cstddef>
#include <optional>

namespace warren::shovel {

class RetrySchedule {
 public:
  using Time = std::chrono::steady_clock::time_point;

  // The pause doubles up to 8 s. If a retry `may_duplicate` the message, the pause then keeps
  // growing by a quarter, so that the delay stays small compared with the length of the stall.
  explicit RetrySchedule(bool may_duplicate = false) { set_may_duplicate(may_duplicate); }
  void set_may_duplicate(bool may_duplicate) {
    max_pause_ = may_duplicate ? max_duplicating_pause : max_doubled_pause;
  }

  // How many of the `refused` messages to publish now. REQUIRES: no message is unconfirmed.
  std::size_t due(Time now, std::size_t refused);
  // Call after publishing, with the number of refused messages that are left.
  void on_published(std::size_t refused) { left_ = refused; }
  // Call when the channel was lost. Any of the `refused` messages may have caused that, so they are
  // republished one by one: a second failure then duplicates no other message.
  void isolate(std::size_t refused);

  // The time of the next attempt. Empty if the last one succeeded, or has no result yet.
  std::optional<Time> paused_until() const { return paused_until_; }

 private:
  static constexpr std::chrono::milliseconds first_pause{500}, max_doubled_pause{8000};
  static constexpr std::chrono::minutes max_duplicating_pause{10};

  std::chrono::milliseconds max_pause_{};
  std::optional<std::size_t> left_;  // if more than this are refused, the last attempt failed
  std::optional<Time> paused_until_;
  std::chrono::milliseconds pause_ = first_pause;
  std::size_t batch_ = 1;
  bool one_by_one_ = false;
};

}  // namespace warren::shovel
