// ConnectionWatch: decides when to reconnect to a node on a new channel. A channel that cannot
// connect waits longer and longer before it resolves the node's name again, although the node may
// be back at another address. A new channel resolves and connects immediately. Pure: any thread,
// one at a time.
#pragma once

#include <algorithm>
#include <chrono>
#include <optional>

namespace warren::peers {

class ConnectionWatch {
 public:
  using Time = std::chrono::steady_clock::time_point;
  // Connecting takes three round trips, and on a lossy network a second more for the first packet.
  static constexpr std::chrono::milliseconds patience{2000};
  // The limit for a node that has just connected to this one: it is up, perhaps at another address.
  // Each further channel gets twice the time, because the network may be slow.
  static constexpr std::chrono::milliseconds patience_when_called{300};
  // The limit after a failed TLS handshake. It may have been too slow, and on nodes that are short
  // of CPU time each further attempt slows down all others.
  static constexpr std::chrono::milliseconds patience_for_handshake{10'000};

  // Call when a new channel starts to connect.
  void began(Time now, bool follows_failed_handshake = false) {
    down_since_ = now;
    awaits_handshake_ = follows_failed_handshake;
    left_ = std::min(2 * left_, patience);
  }
  void connected() {
    down_since_.reset();
    awaits_handshake_ = false;
  }
  void lost(Time now) {
    if (!down_since_) down_since_ = now;
  }
  // Call when the node has connected to this one.
  void on_call() { left_ = patience_when_called; }

  // Returns true if the channel should be replaced.
  bool is_spent(Time now) const {
    return down_since_ &&
           now - *down_since_ >= (awaits_handshake_ ? patience_for_handshake : left_);
  }

 private:
  std::optional<Time> down_since_;
  std::chrono::milliseconds left_ = patience;
  bool awaits_handshake_ = false;
};

}  // namespace warren::peers
