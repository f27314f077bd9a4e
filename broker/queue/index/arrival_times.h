// ArrivalTimes: when the messages of one priority level entered their queue. Messages that arrived
// within a second share one run of about three bytes. Beyond a few hundred runs, old ones are
// merged, so that an age is at most 1% too high and a backlog of any length costs a few KiB.
// Stamp() means that a time is unknown. Owned by a Level; pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>

#include "broker/base/codec.h"
#include "broker/base/ids.h"
#include "broker/base/lazy.h"
#include "broker/queue/index/message_list.h"

namespace warren::queue {

class ArrivalTimes {
 public:
  static constexpr std::uint64_t run_ms = 1000;

  // It covers the ordinals up to the next run.
  struct Run {
    Ordinal first;
    Stamp time;
  };

  // Visits the runs in order. The ArrivalTimes must not change meanwhile.
  class Reader {
   public:
    explicit Reader(const ArrivalTimes& times);

    // REQUIRES: the message exists, and is not in a run that the reader has passed.
    Stamp time_of(Ordinal ordinal);
    // Moves to the next run whose messages arrived before `time`, and returns its first ordinal.
    // Only restored messages can be older than their predecessors.
    std::optional<Ordinal> next_before(Stamp time);
    const Run& run() const { return run_; }
    // Returns false at the last run.
    bool advance();

   private:
    const Run newest_;
    ByteReader older_;
    Run run_;
    std::optional<Run> next_ = Run();
    bool has_read_newest_ = false;
  };

  // Call it before the message is appended to `messages`. `time` is before `now` only if the
  // message comes from a backup.
  void note(Ordinal ordinal, Stamp time, Stamp now, const MessageList& messages) {
    if (messages.empty())
      restart(time);
    else if (!is_in_newest_run(time))
      begin_run({ordinal, time}, now, messages);
  }
  // For a queue that has moved: adds the difference between the two groups' clocks to all times.
  void shift(std::int64_t ms);
  // Makes all times unknown.
  void clear() { restart(Stamp()); }
  bool is_clear() const { return !newest_.time && older_->runs.empty(); }

  std::size_t memory_bytes() const {
    return older_->runs.empty() ? 0 : sizeof(Older) + older_->runs.capacity();
  }
  void encode(ByteWriter& out) const;
  // Returns false if malformed. REQUIRES: is_clear().
  bool decode(ByteReader& in);

 private:
  static constexpr std::size_t least_compaction_bytes = 64;
  struct Older {
    std::string runs;  // each as the differences from the one before
    Run last;
    std::size_t compact_at_bytes = least_compaction_bytes;

    void add(const Run& run);
  };

  bool is_in_newest_run(Stamp time) const {
    return bool(time) == bool(newest_.time) && time < newest_.time.next(run_ms) &&
           newest_.time < time.next(run_ms);
  }
  void restart(Stamp time) {
    newest_ = {Ordinal(), time};
    older_.reset();
  }
  void begin_run(const Run& run, Stamp now, const MessageList& messages);
  void compact(Stamp now, const MessageList& messages);

  Run newest_;  // the first of all runs begins at ordinal 0
  Lazy<Older> older_;
};

}  // namespace warren::queue
