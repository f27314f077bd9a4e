// Where one consumer of a stream stands. Owned by its ConsumerState; pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "broker/base/ids.h"
#include "broker/queue/state/queue_record.h"

namespace warren::queue {

class StreamCursor {
 public:
  // The next message to be read from now on stands at or after this.
  void seek(Ordinal next) {
    next_ = next;
    window_.clear();
    at_ = 0;
    at_end = false;
  }
  // Of a compacted stream: from this offset on it also reads the messages that newer ones have
  // replaced, as far as the stream's tail has them.
  void follow_from(Ordinal offset) {
    follows_from_ = offset;
    seek(next_);
  }
  Ordinal next() const { return next_; }
  // Of what is kept. Null: there is none yet. Valid until anything else is called.
  const Message* peek(const QueueRecord& stream);
  // REQUIRES: peek() returned one.
  void take() { next_ = window_[at_++].ordinal.next(); }

  bool at_end = false;             // there was none; something may have come since
  bool begun = false;              // was served: a single active one follows the one before it
  std::uint64_t acknowledged = 0;  // messages, ever, as its client counts
  std::uint64_t delivered = 0;     // likewise
  std::size_t untaken = 0;         // delivered, and not yet taken by its socket
  std::size_t passed = 0;          // messages, since its client was told how far it has come

  // A consumer that pulls is sent no messages, and its node knows its position.
  struct PermitRequest {
    Ordinal from;
    std::uint64_t messages = 0;
  };
  bool pulls = false;
  std::optional<PermitRequest> permit_request;

 private:
  static constexpr std::size_t window = 32;

  void read_ahead(const QueueRecord& stream);

  Ordinal next_;
  Ordinal follows_from_;
  bool reads_tail_ = false;      // the window came from there
  std::vector<Message> window_;  // read ahead
  std::size_t at_ = 0;
  std::uint64_t gaps_ = 0;  // that the stream had when it was read
};

}  // namespace warren::queue
