// StreamLog: appends to the stream queues of a group, and applies their retention and compaction.
// It also stores consumer offsets. Consuming removes nothing from a stream. Replicated state, owned
// by a Machine; pure. docs/internals/decisions/0011-streams.md.
#pragma once

#include <cstddef>
#include <optional>
#include <string_view>
#include <utility>

#include "broker/base/codec.h"
#include "broker/base/ids.h"
#include "broker/queue/client_command.h"
#include "broker/queue/effects.h"
#include "broker/queue/enqueue.h"
#include "broker/queue/ledger/ledger.h"
#include "broker/queue/state/body_references.h"
#include "broker/queue/state/queue_record.h"
#include "broker/queue/state/queue_table.h"
#include "broker/queue/stream/stream_aborts.h"
#include "broker/queue/stream/stream_holds.h"
#include "broker/queue/stream/stream_pages.h"
#include "broker/queue/stream/stream_timers.h"
#include "broker/queue/stream/stream_trim.h"

namespace warren::queue {

// The fields of a stream_log::Row that only a batch sets.
struct BatchRow {
  std::optional<std::uint64_t> timestamp_ms;
  stream_log::RowKind kind = stream_log::RowKind::records;
  std::uint64_t transaction = 0;
};

class StreamLog {
 public:
  StreamLog(QueueTable& queues, BodyReferences& bodies) : queues_(queues), bodies_(bodies) {}

  // Call it for each entry. The timestamp of a single message in the log is its arrival plus this.
  void set_standstill_ms(std::uint64_t ms) { standstill_ms_ = ms; }
  // Gives the message the next offset, then compacts and applies retention. The caller counts the
  // reference to the message and marks the queue as changed. REQUIRES: record.stream.
  // A batch takes `message.records` offsets and has a timestamp. It REQUIRES record.uses_log().
  void append(QueueRecord& record, Message message, Stamp now, Effects& effects,
              const BatchRow& batch = {});
  // The same for a message from a backup, which keeps its offset and its time if the stream has not
  // passed them.
  void append_restored(QueueRecord& record, Message message, const RestoredState& state, Stamp now,
                       Effects& effects, const BatchRow& batch = {});
  // See StreamBook::admit(). Call it before store_offset(), and skip that if it returns false.
  bool admit_offset(QueueId id, std::string_view tag, OffsetKind kind);
  // Stores where the next consumer with that tag starts. Only a reset moves the offset back.
  void store_offset(QueueId id, std::string_view tag, Ordinal next, bool reset,
                    Seniority reset_at = {});
  // Raises the start offset, unless the trim lies beyond the end. The outcome's value is the start.
  // The timers then drop the rows below it. Outcomes: queue_gone; rejected, unless uses_log().
  Outcome trim(const StreamTrim& trim);
  // Raises the start and the end to those of a backup, but hides no whole row.
  Outcome restore_bounds(QueueId id, Ordinal start, Ordinal end);
  // Lowers the start to that of a backup, if the stream begins with a row at `gap.end`, as the
  // saved one did. It is rejected below feature level 6.
  Outcome restore_leading_gap(QueueId id, stream_log::OffsetRange gap);
  // Releases the pages, and the messages that only the tail has. Call it before any queue is
  // erased.
  void remove(const QueueRecord& record, Effects& effects);
  StreamPages& pages() { return pages_; }
  StreamAborts& aborts() { return aborts_; }
  // Takes a few steps of the unfinished aborts. `entry` is the one that is being applied.
  void resume_aborts(EntryIndex entry, Effects& effects);

  // --- Indexed streams: see StreamIndex.

  void set_index_factory(MakeStreamIndex make) { make_index_ = std::move(make); }
  // Call it after any queue was created or restored.
  void attach_index(QueueRecord& record);
  // REQUIRES: record.index.
  IndexResult add_to_index(QueueRecord& record, const Enqueue& command, std::uint32_t size,
                           Effects& effects);

  // --- Retention while nothing is published: see StreamTimers.

  void enable_timers();
  bool has_timers() const { return timers_.enabled(); }
  // Call it after a queue was configured or restored, its ledger opened, or its rows changed.
  void update_timer(const QueueRecord& record) { timers_.update(record); }
  std::optional<Stamp> next_due() const { return timers_.next_due(); }
  // Does a bounded amount of work. What is left stays due.
  void expire(Stamp now, Effects& effects);

  // --- Holds, which suspend retention for a reader: see queue::Hold.

  Outcome hold(UploadKey name, QueueId id, MessageId message, Stamp now);
  // Ends the holds named `first` to `last`, and applies retention to their streams at once.
  void drop_holds(UploadKey first, UploadKey last, Stamp now, Effects& effects);
  bool has_holds() const { return !holds_.empty(); }
  void encode_holds(ByteWriter& out) const { holds_.encode(out); }
  // Returns false if malformed.
  bool decode_holds(ByteReader& in) { return holds_.decode(in); }

 private:
  void store(QueueRecord& record, const Message& message, Stamp arrived, const BatchRow& batch);
  void compact(QueueRecord& record, const Message& newest, Stamp now, Effects& effects);
  std::size_t apply_retention(QueueRecord& record, Stamp now, Effects& effects);
  std::size_t trim_tail(QueueRecord& record, Stamp now, Effects& effects);
  void drop(QueueRecord& record, const Message& message, Removal reason, Effects& effects);

  QueueTable& queues_;
  BodyReferences& bodies_;
  StreamPages pages_{bodies_};
  StreamAborts aborts_{queues_, pages_.store()};
  StreamHolds holds_;
  StreamTimers timers_;
  MakeStreamIndex make_index_;
  std::uint64_t standstill_ms_ = 0;  // not in snapshots
};

}  // namespace warren::queue
