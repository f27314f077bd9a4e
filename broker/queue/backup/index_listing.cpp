#include "broker/queue/backup/index_listing.h"

#include <algorithm>
#include <array>
#include <utility>

#include "broker/queue/stream/stream_rows.h"

namespace warren::queue {

namespace {

// Each list function returns false when the page is full. The cursor then names the first message
// that is not on the page.
class IndexListing {
 public:
  IndexListing(const Machine& machine, const BackupRead& read, std::int64_t wall_ahead_ms,
               std::size_t limit, const Standstills& standstills)
      : machine_(machine),
        what_(read.what),
        wall_ahead_ms_(wall_ahead_ms),
        standstills_(standstills),
        left_(limit) {
    ByteReader in(read.cursor);
    cursor_ = {QueueId(in.varint()),
               static_cast<Section>(in.u8()),
               {in.varint(), in.varint(), in.varint()}};
  }

  IndexPage page() {
    if (list_queues() && list_dead_letters()) return {out_.take(), ""};
    ByteWriter next;
    next.varint(cursor_.queue.value);
    next.u8(std::to_underlying(cursor_.section));
    for (const std::uint64_t part : cursor_.key)
      next.varint(part);
    return {out_.take(), next.take()};
  }

 private:
  using Kind = IndexRecord::Kind;
  using Key = std::array<std::uint64_t, 3>;
  enum class Section : std::uint8_t { offsets, prepared, delayed, ready, dead_letters };
  struct Cursor {
    QueueId queue;
    Section section = Section::offsets;
    Key key{};
  };

  std::uint64_t wall(Stamp stamp) const { return corrected(standstills_.to_wall(stamp)); }
  std::uint64_t corrected(Stamp time) const {
    return time ? time.value + static_cast<std::uint64_t>(wall_ahead_ms_) : 0;
  }
  // A single message in the log has its exact time, even if it came from a backup with an arrival
  // before a standstill.
  std::uint64_t arrival_of(const QueueRecord& stream, const stream_log::Row& row) const {
    const bool is_exact =
        stream.uses_log() && standstills_.was_total(row.timestamp_ms - row.arrived.value);
    return is_exact ? corrected(Stamp(row.timestamp_ms)) : wall(row.arrived);
  }
  void spend(std::size_t work) { left_ -= std::min(left_, work); }

  // Returns false if an earlier page has finished the section.
  bool enter(Section section) {
    if (cursor_.section < section) cursor_ = {cursor_.queue, section};
    return cursor_.section == section;
  }

  // A backup knows a message by `place`, if its body has one other than its id.
  bool add(IndexRecord record, const Key& key, MessageId place = {}) {
    cursor_.key = key;
    is_full_ = left_ == 0;
    if (is_full_) return false;
    if (const auto* parts = machine_.large_bodies().parts_of(record.id))
      for (const BodyPart& part : *parts) {
        if (part.size > 0) record.parts.push_back(part);
        record.size -= part.size;
      }
    record.text = machine_.annotations().find(record.queue, record.id);
    if (place.entry) record.id = place;
    constexpr std::size_t bytes_per_record = 64;
    spend(1 + record.parts.size() + record.text.size() / bytes_per_record);
    record.encode(out_);
    return true;
  }

  bool list_queues() {
    if (cursor_.section == Section::dead_letters) return true;
    const QueueRecord* queue = machine_.find(cursor_.queue);
    if (queue == nullptr) queue = machine_.queues().next_after(cursor_.queue);
    for (; queue != nullptr && !is_copy_id(queue->id);
         queue = machine_.queues().next_after(queue->id)) {
      if (queue->id != cursor_.queue) cursor_ = {queue->id};
      if (left_ == 0 || !list_queue(*queue)) return false;
      spend(1);
    }
    cursor_ = {QueueId(), Section::dead_letters};
    return true;
  }

  bool list_queue(const QueueRecord& queue) {
    using What = BackupRead::What;
    const bool only_appends = queue.stream && !queue.keys && !queue.index;
    if (what_ == (only_appends ? What::queues : What::streams)) return true;
    // Offsets come first, so that none is ahead of the messages that are listed.
    if (enter(Section::offsets) && queue.stream)
      queue.stream->for_each_reader([&](std::string_view tag, Ordinal next) {
        IndexRecord offset{Kind::consumer_offset, queue.id};
        offset.number = next.value;
        offset.text = tag;
        offset.encode(out_);
        spend(1);
      });
    return list_prepared(queue) && list_delayed(queue) && list_ready(queue);
  }

  bool list_prepared(const QueueRecord& queue) {
    if (!enter(Section::prepared) || !queue.prepared) return true;
    const auto& all = queue.prepared->by_id();
    for (auto at = all.lower_bound(DuplicateKey{cursor_.key[0], cursor_.key[1]}); at != all.end();
         ++at) {
      const auto& [key, message] = *at;
      IndexRecord record{Kind::prepared, queue.id,          message.id,
                         message.size,   message.questions, wall(message.due)};
      record.delay_ms = message.delay_ms;
      record.key_high = key.high;
      record.key_low = key.low;
      if (!add(std::move(record), {key.high, key.low, 0})) return false;
    }
    return true;
  }

  bool list_delayed(const QueueRecord& queue) {
    if (!enter(Section::delayed) || queue.delayed.empty()) return true;
    const auto [due, entry, slot] = cursor_.key;
    const MessageId first{EntryIndex(entry), Slot(static_cast<std::uint32_t>(slot))};
    queue.delayed.for_each_from({Stamp(due), first}, [&](const DelayedMessage& message) {
      return add({Kind::delayed, queue.id, message.id, message.size, 0, wall(message.due)},
                 {message.due.value, message.id.entry.value, message.id.slot.value});
    });
    return !is_full_;
  }

  bool list_ready(const QueueRecord& queue) {
    if (!enter(Section::ready)) return true;
    const Ordinal from(cursor_.key[0]);
    if (queue.stream && !queue.index) return list_rows(queue, from);
    queue.messages.for_each_level([&](LevelNumber, const Level& level) {
      if (is_full_) return;
      ArrivalTimes::Reader arrivals(level.arrivals);
      level.messages.for_each(from, [&](const Message& message) {
        IndexRecord record = describe(queue, level, message);
        if (!queue.stream) record.number = wall(arrivals.time_of(message.ordinal));
        return add(std::move(record), {message.ordinal.value, 0, 0}, queue.place_of(message));
      });
    });
    return !is_full_;
  }

  // The stream may start within a row. The row's deleted offsets must not be restored, and it is
  // not known how many of the cleaner's gaps lie among them.
  bool list_rows(const QueueRecord& stream, Ordinal from) {
    const Ordinal start = first_offset(stream);
    for_each_row(stream, std::max(from, start), [&](const stream_log::Row& row) {
      const Ordinal first = std::max(row.offset, start);
      IndexRecord record{Kind::in_stream, stream.id,   row.id,
                         row.size,        first.value, arrival_of(stream, row)};
      record.records = static_cast<std::uint32_t>(row.end().value - first.value);
      record.removed = std::min(row.removed, record.records);
      record.row_kind = row.kind;
      if (row.kind == stream_log::RowKind::records) record.transaction = row.transaction;
      return add(std::move(record), {row.offset.value, 0, 0});
    });
    return !is_full_;
  }

  IndexRecord describe(const QueueRecord& queue, const Level& level, const Message& message) const {
    IndexRecord record{Kind::ready, queue.id, message.id, message.size};
    if (queue.index) {
      record.expires = wall(queue.index->deadline_of(message.ordinal));
      return record;
    }
    record.kind = message.ordinal < level.mark.committed ? Kind::redelivered : Kind::ready;
    record.expires = wall(message.deadline);
    if (const auto retry = queue.retries->find(message.ordinal); retry != queue.retries->end())
      record.time = wall(retry->second);
    if (const auto counts = queue.returns->find(message.ordinal); counts != queue.returns->end()) {
      record.returns = counts->second.all;
      record.failures = counts->second.failed;
    }
    return record;
  }

  bool list_dead_letters() {
    if (what_ == BackupRead::What::streams) return true;
    const DeadLetters& all = machine_.dead_letters();
    all.for_each_queue([&](QueueId queue, const DeadLettering& route) {
      if (is_full_ || queue < cursor_.queue) return;
      if (queue != cursor_.queue) cursor_ = {queue, Section::dead_letters};
      ByteWriter text;
      route.encode(text);
      IndexRecord{.kind = Kind::dead_letter_route, .queue = queue, .text = text.str()}.encode(out_);
      for (const DeadLetter* letter = all.next(queue, DeadLetterNumber(cursor_.key[0]));
           letter != nullptr && !is_full_; letter = all.next(queue, letter->number.next()))
        if (letter->reason != DeathReason::undecided)
          add({Kind::dead_letter, queue, letter->message, letter->size,
               std::to_underlying(letter->reason)},
              {letter->number.value, 0, 0});
    });
    return !is_full_;
  }

  const Machine& machine_;
  const BackupRead::What what_;
  const std::int64_t wall_ahead_ms_;
  const Standstills& standstills_;
  std::size_t left_;
  bool is_full_ = false;
  Cursor cursor_;
  ByteWriter out_;
};

}  // namespace

IndexPage list_index(const Machine& machine, const BackupRead& read, std::int64_t wall_ahead_ms,
                     std::size_t limit, const Standstills& standstills) {
  return IndexListing(machine, read, wall_ahead_ms, limit, standstills).page();
}

}  // namespace warren::queue
