// LogState: a stream's offsets, and how far its consumers are behind its end. Pure values: any
// thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "broker/base/ids.h"
#include "broker/inspect/listings.h"
#include "broker/inspect/log/log_rows.h"

namespace warren::inspect {

// The offset that a stream keeps under a name.
struct LogOffset {
  std::string name;  // empty: all consumers of a stream with x-single-active-consumer share it
  // True: the broker tracks it for a consumer tag, and it is the next offset to deliver. False: a
  // client has stored it, and it is the last offset that was processed.
  bool is_tracked = false;
  std::uint64_t offset = 0;

  std::uint64_t next() const { return is_tracked || offset == UINT64_MAX ? offset : offset + 1; }
};

struct LogGroupMember {
  std::string node, connection;
  std::uint8_t subscription = 0;
  bool active = false;
};

// A group with a single active consumer.
struct LogGroup {
  std::string name;
  std::optional<std::uint32_t> partition;  // the stream's index in its super stream
  std::vector<LogGroupMember> members;     // the oldest first
};

// A connected consumer of any protocol.
struct LogReader {
  QueueId stream;
  std::string node, channel;  // with `number`, they identify its Consumer row
  ConsumerNumber number;
  std::string tag, client, connection;
  std::string offset_name;  // of its LogOffset; empty if it has not given one
  LogPosition position;

  bool is_subscription() const { return channel == connection; }
};

// The consumer, or the offset without a connected consumer, that is furthest behind in a stream.
struct LogLag {
  std::string vhost, queue;
  std::uint64_t records = 0;
  std::string name;                // the consumer's, or the offset's
  std::string client, connection;  // both empty for an offset
  std::uint64_t behind = 0;        // how many consumers and offsets count as behind
  bool is_tracked = false;         // of an offset
};

// Where committed reads end, if Kafka's transactions make that differ from the stream's end.
struct CommittedBounds {
  std::uint64_t end = 0;     // after the last committed record
  std::uint64_t stable = 0;  // where the oldest open transaction begins, or else the stream's end
};

struct LogState {
  QueueId stream;
  std::string node;  // that has this replica
  bool leads = false;
  std::uint64_t term = 0;
  std::uint64_t first = 0, end = 0;  // the oldest offset and the next one; equal if it is empty
  std::uint64_t records = 0, bytes = 0;
  std::vector<LogOffset> offsets;  // see LogDetail for these three
  std::vector<Publisher> writers;
  std::vector<LogGroup> groups;
  // The asking node adds the next four.
  std::string vhost, queue;
  std::uint64_t behind_at = 0;  // the lag from which a consumer counts as behind; 0: never
  std::vector<LogReader> readers;
  static constexpr std::size_t positional_fields = 15;
  std::optional<CommittedBounds> extension = {};  // see encode_rows()

  CommittedBounds committed() const { return extension.value_or(CommittedBounds{end, end}); }
  // The committed records from `next` on that the stream still has. Gaps before the last of them
  // count as records.
  std::uint64_t lag_from(std::uint64_t next) const;
  // A consumer that waits for its turn has no lag.
  ConsumerLag lag_of(const LogPosition& position) const;
  bool is_behind(std::uint64_t lag) const { return behind_at != 0 && lag >= behind_at; }
  // For each of `offsets`, whether a consumer with its name is connected. That consumer's position
  // counts instead, because it stores its offset late, and not at all while a filter skips records.
  std::vector<bool> connected_offsets() const;
  // Returns nothing if the stream has neither consumers nor offsets that lag.
  std::optional<LogLag> worst_lag() const;
};

}  // namespace warren::inspect
