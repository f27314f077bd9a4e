// WriteQueue: the messages that wait for one direction of one gRPC stream, which writes one at a
// time. Those that gather behind a write become one message, for gRPC's price is by the message.
// They keep their order, but for those that may come in any: others overtake them, so that nobody
// waits for the parts of somebody's large bodies. Any thread.
#pragma once

#include <cstddef>
#include <deque>
#include <mutex>
#include <optional>
#include <utility>

#include "proto/cluster.pb.h"
#include "proto/raft.pb.h"

namespace warren::cluster {

// Moves what `from` holds behind what `into` holds.
inline void append(proto::RaftBatch& into, proto::RaftBatch& from) {
  for (proto::RaftMessage& message : *from.mutable_messages())
    into.add_messages()->Swap(&message);
}
inline void append(proto::SessionFrames& into, proto::SessionFrames& from) {
  for (proto::SessionFrame& frame : *from.mutable_frames())
    into.add_frames()->Swap(&frame);
}
inline void append(proto::Closed&, proto::Closed&) {}

inline bool may_be_late(const proto::SessionFrames& frames) {
  return frames.frames_size() == 1 && frames.frames(0).any_order();
}
template <typename Message>
bool may_be_late(const Message&) {
  return false;
}

template <typename Message>
class WriteQueue {
 public:
  // Bounds what waits for a peer that does not read. One message alone may be larger.
  static constexpr std::size_t max_pending_bytes = 128u << 20;
  // So many messages overtake one that may be late, and no more.
  static constexpr int most_overtaking = 16;
  // A gathered message is not made larger than this by another.
  static constexpr std::size_t gather_bytes = 256u << 10;

  // Runs `start` with the message to write if none is being written. False: dropped, and so is
  // whatever follows. A stream with a gap would deceive both ends, so one that is full is ended by
  // `end`, and the senders above re-send on the next.
  template <typename Start, typename End>
  bool push(Message message, Start start, End end) {
    std::lock_guard lock(mutex_);
    if (broken_) return false;
    const std::size_t size = message.ByteSizeLong();
    if (pending_bytes_ > 0 && pending_bytes_ + size > max_pending_bytes) {
      broken_ = true;
      end();
      return false;
    }
    pending_bytes_ += size;
    if (may_be_late(message))
      late_.push_back({std::move(message), size});
    else if (ordered_.empty() || ordered_.back().size + size > gather_bytes)
      ordered_.push_back({std::move(message), size});
    else
      gather(ordered_.back(), message, size);
    if (!writing_) write_next(start);
    return true;
  }
  template <typename Start>
  void written(bool ok, Start start) {
    std::lock_guard lock(mutex_);
    if (!ok) {
      broken_ = true;
      return;
    }
    pending_bytes_ -= writing_->size;
    writing_.reset();
    if (!broken_) write_next(start);
  }
  void break_off() {
    std::lock_guard lock(mutex_);
    broken_ = true;
  }

 private:
  struct Pending {
    Message message;
    std::size_t size = 0;
  };
  static void gather(Pending& into, Message& message, std::size_t size) {
    append(into.message, message);
    into.size += size;
  }
  template <typename Start>
  void write_next(Start start) {
    const bool late = ordered_.empty() || (!late_.empty() && overtaking_ == most_overtaking);
    std::deque<Pending>& from = late ? late_ : ordered_;
    if (from.empty()) return;
    overtaking_ = late || late_.empty() ? 0 : overtaking_ + 1;
    writing_ = std::move(from.front());
    from.pop_front();
    start(&writing_->message);
  }

  std::recursive_mutex mutex_;  // gRPC may finish a write within StartWrite
  std::optional<Pending> writing_;
  std::deque<Pending> ordered_, late_;
  int overtaking_ = 0;             // since one of the late was written
  std::size_t pending_bytes_ = 0;  // with the one that is being written
  bool broken_ = false;
};

}  // namespace warren::cluster
