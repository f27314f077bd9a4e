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

// Returns the lines of a table with a row for each queue.
std::vector<std::string> table_of(const Ledger& ledger);

}  // namespace warren::migration
