// RecordReader: yields a stream's records one by one, from an offset. It reads pages from the Log,
// and has the Converter turn batches into messages. A page grows with the pace at which records are
// taken, so a slow consumer keeps little in memory. Owned by a StreamPuller; lives on its reactor.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <vector>

#include "broker/base/error.h"
#include "broker/service/callback_guard.h"
#include "broker/service/consume/pull/pull_ports.h"
#include "broker/service/log/converter.h"
#include "broker/service/log/log.h"
#include "broker/service/log/page_slots.h"

namespace warren::service {

class RecordReader {
 public:
  // Valid until any other function is called.
  struct Record {
    Ordinal offset;
    const queue::Content& content;
    const LogItem& item;  // the row that contains it
    GroupId group;
    bool is_in_batch = false;  // otherwise the body begins with the item's parts
  };

  // `on_change` is called when a fetch has ended, and must not destroy the reader.
  RecordReader(const PullPorts& ports, PageSlots& slots, QueueId stream,
               std::function<void()> on_change);

  // Drops all records, and cancels a read. Call it before the reader is destroyed, unless the Log
  // is destroyed too.
  void seek(Ordinal next);
  // All records below this offset were taken, or do not exist.
  Ordinal next() const { return next_; }

  // Returns nothing if the next record is not in memory.
  std::optional<Record> peek() const;
  // REQUIRES, for both: peek() returns a record.
  void advance();
  // At most this many records are in memory.
  std::size_t buffered() const { return rows_.back().item.row.end().value - next_.value; }
  // Begins to fetch the next record, unless it is in memory or on its way. The caller expects to
  // take `records`, and a new page has at most `max_bytes` or one row.
  void fetch(std::uint64_t records, std::size_t max_bytes);
  bool is_reading() const { return read_.has_value(); }

  // While this is true, on_tick() must be called about ten times a second. It frees records that
  // are not being taken, and allows a fetch that has failed to be repeated.
  bool needs_ticks() const { return is_delayed_ || at_ < rows_.size() || slot_.is_reserved(); }
  void on_tick();
  // Set if the next batch cannot be converted. The reader does not get past it.
  const std::optional<Error>& damage() const { return damage_; }

 private:
  struct BufferedRow {
    LogItem item;
    bool is_batch = false;
    bool is_requested = false;  // of the Converter
    BatchMessages messages{};
  };

  void on_page(std::size_t max_bytes, Result<LogPage> page);
  void convert_ahead();
  void read_parts(std::size_t index, StoredRow batch);
  void convert(std::size_t index, StoredRow batch);
  void release_slot();
  void pass_finished_rows();
  void drop_rows_from(std::size_t index);
  void fail_fetch();

  const PullPorts& ports_;
  const QueueId stream_;
  const std::function<void()> on_change_;
  PageSlots::Claim slot_;
  Ordinal next_;
  std::optional<LogReadId> read_;
  std::vector<BufferedRow> rows_;
  std::size_t at_ = 0;  // the row that has the next record
  GroupId group_;
  std::uint64_t taken_ = 0;  // records of the last page
  std::uint32_t idle_ticks_ = 0;
  std::uint32_t ticks_in_row_ = 0;  // since the current row became ready
  bool is_delayed_ = false;
  bool has_logged_error_ = false;  // since the last page
  std::optional<Error> damage_;
  std::optional<CallbackGuard> guard_{std::in_place};  // replaced when rows are dropped
};

}  // namespace warren::service
