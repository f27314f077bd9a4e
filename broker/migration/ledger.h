// Ledger: accounts for the messages of each queue. A migration succeeds only if every row adds up,
// so a queue is incomplete until a check has shown otherwise. Pure.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "broker/migration/types.h"

namespace warren::migration {

// Where a queue's reader has been seen: as a consumer, or in the broker's statistics.
struct Readers {
  bool was_at_source = false, was_at_destination = false;
  bool is_at_source = false;  // at the last count
  bool has_polled_source = false;
};

// The state of a queue's counters at the end of a run, from which the next run finds new drops.
struct DropBaseline {
  std::uint64_t unexplained = 0;  // the drops, and the messages that were taken uncounted
  std::uint64_t taken = 0;        // at least, even if RabbitMQ has lost their counts
  bool may_get_uncounted = false;
  bool operator==(const DropBaseline&) const = default;
};

// The messages that a TTL or a length limit has removed during this run. See DropWatch.
struct Drops {
  // The migration may have caused the suspect ones. The first two come from Warren's ledgers.
  std::uint64_t count = 0, suspect = 0, at_rabbitmq = 0, suspect_at_rabbitmq = 0;
  bool is_possible = false;    // the queue has a TTL or such a limit
  bool has_short_ttl = false;  // its messages can expire before a stopped application starts again
  bool has_dead_letter_route = false;
  // It has no limit or expiry, but its messages may have TTLs that end before they are read.
  bool may_hide_ttls = false;
  // After its reader had switched, the source's queue may have reached its TTL or its limit.
  bool was_late = false;
  // The same since an earlier run left clients at the source, and whether the source's counters
  // may show drops beyond `earlier`.
  bool was_unattended = false, has_history = false;
  DropBaseline earlier, latest;  // after that run, and after this one
  bool is_uncounted = false;     // the counters of a RabbitMQ source do not add up
};

struct LedgerRow {
  // From the source or from the files of an earlier run. A redelivery does not count again.
  std::uint64_t received = 0;
  std::uint64_t confirmed = 0, saved = 0;
  std::uint64_t requeued = 0;  // and not yet delivered again
  std::uint64_t waiting = 0;   // at the last count, for its consumers to leave or before it expired
  std::optional<std::uint64_t> at_source;  // its last count, less what has been taken since
  // These messages were read over only one protocol.
  std::uint64_t at_last_delivery = 0, from_auto_delete = 0;
  bool may_be_confused = false;   // the two reads of a message may have been of different ones
  bool may_be_reordered = false;  // see ReadPlanner::is_ambiguous()
  bool is_stream = false, may_expire = false;
  bool is_verified = false;  // the last check has found nothing left
  // Consumers, an expiry, a length limit or its deletion may have removed requeued messages.
  bool has_other_exits = false;
  bool collects_events = false;             // see Queue
  std::optional<std::uint64_t> own_ttl_ms;  // the shortest that one of its messages has had
  // Removed from the source, and those of them over a protocol that RabbitMQ's statistics omit.
  std::uint64_t taken = 0, taken_uncounted = 0;
  Readers readers;
  Drops drops;

  void on_taken_from_source(std::uint64_t messages);
  void on_deleted_at_source();
  // A transfer that began when `settled` messages were confirmed or saved has ended.
  void on_transfer(std::uint64_t settled, std::uint64_t arrived, std::uint64_t redelivered);
  std::uint64_t outstanding() const;
  // The messages that were requeued, and that the emptied source has not delivered again.
  std::uint64_t gone() const { return is_verified ? outstanding() : 0; }
  bool adds_up() const {
    return is_verified && saved + waiting == 0 && (gone() == 0 || has_other_exits);
  }
};

using Ledger = std::map<QueueName, LedgerRow>;

// Returns the lines of a table with a row for each queue, except the empty ones that add up.
std::vector<std::string> table_of(const Ledger& ledger, bool to_rabbitmq = false);

}  // namespace warren::migration
