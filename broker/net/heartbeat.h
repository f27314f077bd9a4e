// Heartbeat: decides when a heartbeat is due, and when a silent peer is considered dead. Any byte
// counts as a heartbeat, in either direction. Owned by a BufferedStream; pure.
// Source: AMQP 0-9-1 §4.2.7, AMQP 1.0 §2.4.5.
#pragma once

#include <cstdint>

#include "broker/base/clock.h"

namespace warren::net {

class Heartbeat {
 public:
  enum class Verdict { nothing, send, peer_gone };

  // An interval of zero disables heartbeats, which is the initial state.
  void start(Milliseconds interval, BootTime now) {
    interval_ = send_interval_ = interval;
    received_at_ = sent_at_ = now;
  }
  // After start(), for a protocol in which the peer chooses an interval of its own.
  void set_send_interval(Milliseconds interval) { send_interval_ = interval; }
  Milliseconds interval() const { return interval_; }
  void on_received(BootTime now) { received_at_ = now; }
  void on_sent(BootTime now) { sent_at_ = now; }

  // While the stream is not read: the bytes that the peer has sent and acknowledged so far. A
  // change in either shows that it is alive.
  void on_progress(std::uint64_t arrived, std::uint64_t acknowledged, BootTime now) {
    if (arrived != arrived_ || acknowledged != acknowledged_) received_at_ = now;
    arrived_ = arrived;
    acknowledged_ = acknowledged;
  }

  // `throttled`: the server has stopped reading for its own reasons, so silence is no timeout.
  Verdict check(BootTime now, bool throttled) {
    if (throttled) received_at_ = now;
    if (interval_ > Milliseconds{0} && now - received_at_ >= 2 * interval_)
      return Verdict::peer_gone;
    const bool is_due = send_interval_ > Milliseconds{0} && now - sent_at_ >= send_interval_ / 2;
    return is_due ? Verdict::send : Verdict::nothing;
  }

 private:
  Milliseconds interval_{0}, send_interval_{0};
  BootTime received_at_{0};
  BootTime sent_at_{0};
  std::uint64_t arrived_ = 0, acknowledged_ = 0;
};

}  // namespace warren::net
