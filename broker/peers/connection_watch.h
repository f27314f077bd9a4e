// ConnectionWatch: when the connection to a node is to be begun anew, on a new channel. One that
// cannot connect waits ever longer before it looks up the node's name again, and a node may be back
// at another address; a new channel does all at once. Pure: any thread, one at a time.
#pragma once

#include <algorithm>
#include <chrono>
#include <optional>

namespace warren::peers {

class ConnectionWatch {
 public:
  using Time = std::chrono::steady_clock::time_point;
  // A connection takes three round trips, and on a bad line a second more for its first packet.
  static constexpr std::chrono::milliseconds patience{2000};
  // The same for a node that has just reached this one: it is there, perhaps at another address.
  // Each further channel has twice the time, for it may be the line that is slow.
  static constexpr std::chrono::milliseconds patience_when_called{300};

  // A new channel tries to connect.
  void began(Time now) {
    down_since_ = now;
    left_ = std::min(2 * left_, patience);
  }
  void connected() { down_since_.reset(); }
  void lost(Time now) {
    if (!down_since_) down_since_ = now;
  }
  // The node has connected to this one.
  void on_call() { left_ = patience_when_called; }

  // Is it time for a new channel?
  bool is_spent(Time now) const { return down_since_ && now - *down_since_ >= left_; }

 private:
  std::optional<Time> down_since_;
  std::chrono::milliseconds left_ = patience;
};

}  // namespace warren::peers
