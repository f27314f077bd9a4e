// A queue's ready messages in their order: level by level, and in each what came back first, then
// what its cursor has not reached. Lives for one turn of serving; moves the cursors. Pure.
//
// In a queue with x-order-key, the order depends on whom the messages are read for. A limit sees
// all of them, and a get or a consumer only those that their keys allow.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "broker/queue/dispatch/dispatch_queue.h"
#include "broker/queue/state/queue_record.h"

namespace warren::queue {

struct Ready {
  Message message;
  bool returned = false;  // a client may have seen it in this term
};

class ReadyReader {
 public:
  // `window` is scratch memory; all must outlive the reader, and the record must not change.
  ReadyReader(DispatchQueue& queue, const QueueRecord& record, std::vector<Message>& window)
      : ReadyReader(queue, record, window, LevelNumber(0), 256) {}
  // Of one level only.
  ReadyReader(DispatchQueue& queue, const QueueRecord& record, std::vector<Message>& window,
              LevelNumber level)
      : ReadyReader(queue, record, window, level, level.value + 1u) {}

  const QueueRecord& record() const { return record_; }
  enum class Taker : std::uint8_t { limit, get, consumer };
  // A new reader reads for a limit.
  void read_for(Taker taker);
  // The next ready message; nothing: there is none, or is_unfinished().
  std::optional<Ready> peek() {
    if (!is_keyed_) return peek_next();
    return taker_ == Taker::limit ? peek_oldest() : peek_deliverable();
  }
  // The consumer that must get the message of the last peek(). Null if any may.
  ConsumerState* owner() const { return owner_; }
  // True if the reader has held back as many messages as one turn allows.
  bool is_unfinished() const { return skips_left_ == 0; }
  // It is being handed out. REQUIRES: peek() returned one, and nothing happened since.
  void take();

 private:
  ReadyReader(DispatchQueue& queue, const QueueRecord& record, std::vector<Message>& window,
              LevelNumber level, unsigned end)
      : queue_(queue),
        record_(record),
        window_(window),
        begin_(level),
        end_(end),
        level_(level),
        is_keyed_(record.settings->orders_by_key()) {
    window_.clear();
  }
  std::optional<Ready> peek_next();
  std::optional<Ready> peek_oldest();
  std::optional<Ready> peek_deliverable();
  bool may_deliver(const Ready& next);
  bool resume();
  std::optional<Ready> peek_fresh(unsigned levels);
  bool fill(LevelCursor& level);

  DispatchQueue& queue_;
  const QueueRecord& record_;
  std::vector<Message>& window_;
  const LevelNumber begin_;
  const unsigned end_;  // the first level that is not read
  std::size_t at_ = 0;
  LevelNumber level_;         // of the window; those before it have nothing fresh
  bool exhausted_ = false;    // nor has any after it
  bool at_returned_ = false;  // what peek() found came back
  std::size_t step_ = 4;      // grows: a consumer with prefetch 1 wants one message

  const bool is_keyed_;
  Taker taker_ = Taker::limit;
  std::optional<Ordinal> held_back_;  // peek() found this among the messages that are held back
  ConsumerState* owner_ = nullptr;
  std::size_t skips_left_ = 1024;
};

}  // namespace warren::queue
