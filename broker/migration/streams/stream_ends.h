// The interfaces of a stream's source and destination. A stream is copied in passes, each of which
// brings the copy up to date. After an error, the next pass continues where the destination is.
// Calls block.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>

#include "broker/migration/checkpoint.h"
#include "broker/migration/streams/rows.h"
#include "broker/migration/streams/tracking.h"

namespace warren::migration {

class StreamSource {
 public:
  struct Extent {
    std::uint64_t first = 0;
    std::uint64_t end = 0;  // a lower bound
    bool is_from_leader = true;
    std::optional<std::uint64_t> open_transaction{};  // the first offset of the oldest one
  };

  virtual ~StreamSource() = default;

  // Fixes how far this pass reads. Empty if the stream has been deleted.
  virtual Outcome<std::optional<Extent>> measure() = 0;
  // Visits the records from `from` on. Returns the source's end offset, which may be behind a gap.
  virtual Outcome<std::uint64_t> read(std::uint64_t from, const VisitRow& visit) = 0;
};

// The state of one stream, which its sink keeps up to date.
struct StreamJob {
  const Queue stream;
  Checkpoint& checkpoint;
  StreamPosition position;
  std::uint16_t window = 0;                      // the most rows or entries in flight
  std::function<void(std::uint64_t)> on_copied;  // a number of records
  std::function<void(const std::string&)> report_omission;

  bool is_cut_over() const { return checkpoint.is_cut_over(stream.vhost); }
  Outcome<> save() {
    if (position.is_new) position.shared = position.copy.map.destination_end();
    return checkpoint.set(stream, position);
  }
};

class StreamSink {
 public:
  virtual ~StreamSink() = default;

  // Begins a pass, which then reads from the job's `position.next`. `writers` are the source's.
  virtual Outcome<> open(const NamedNumbers& writers) = 0;
  virtual Outcome<> add(const Row& row) = 0;
  // Waits until all rows are stored. `source_end` is 0 if it is not known.
  virtual Outcome<> finish(std::uint64_t source_end) = 0;
  // After finish(): the source has deleted its records below `first`.
  virtual Outcome<> keep_start(std::uint64_t /*first*/) { return {}; }

  // See OffsetMap::translate().
  virtual std::optional<std::uint64_t> translate(std::uint64_t next) const = 0;
  // The destination's stored offsets, at least those with these names.
  virtual Outcome<NamedNumbers> read_offsets(const CopiedOffsets& names) = 0;
  virtual Outcome<> store_offsets(const NamedNumbers& offsets) = 0;
  // Ends a pass. Fails unless the destination then has the sequences that open() was given.
  virtual Outcome<> store_sequences() = 0;
};

}  // namespace warren::migration
