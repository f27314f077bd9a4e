// GroupState: what one group's log builds up, behind one face for the group set: the catalog's or
// queues. A pure function of the log: replicas that applied the same entries have byte-identical
// parts. Owned by its group in GroupSet or LocalGroup, on its reactor. Design §2, §3.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "broker/base/ids.h"
#include "broker/base/result.h"
#include "broker/base/state_part.h"
#include "broker/session/ledger.h"
#include "raft/types.h"
#include "storage/integrity/crc32c.h"

namespace warren::raft_group {

using warren::StatePart;

class GroupState {
 public:
  virtual ~GroupState() = default;

  // The parts that were changed or deleted since the previous call, and with `everything` the
  // unchanged ones too. The caller must store them.
  virtual std::vector<StatePart> take_parts(bool everything) = 0;
  // For a state that is cheap to copy and costly to write: all parts as of now, to be made on any
  // thread. Null: take_parts() it is.
  virtual std::function<std::vector<StatePart>()> frozen_parts() const { return nullptr; }
  // All parts, as take_parts(true) has them, but without the deleted ones.
  virtual std::vector<StatePart> parts() const = 0;
  // Into an empty state; parts in the order of their keys, or in that of parts().
  virtual Result<void> restore(const std::string& key, const std::string& octets) = 0;
  // Call it after the last restore(). Fails if a part is missing.
  virtual Result<void> on_restored() { return {}; }
  // A state may drop from memory what its durable snapshot has, and read it again with `reader`.
  // It keeps the parts that were restored or became durable before the first call.
  virtual void read_parts_with(const PartReader& /*reader*/) {}
  // Not empty once a part that was needed could not be read. The state is wrong from then on, and
  // nothing that was derived from it may leave the replica.
  virtual std::string_view damage() { return {}; }
  // The parts of the last take_parts() are durable.
  virtual void on_snapshot_durable() {}

  // A checksum of all parts: replicas that have applied as much have the same. Costs what writing
  // all of the state would.
  std::uint32_t digest() const {
    std::uint32_t sum = 0;
    for (const StatePart& part : digested_parts())
      for (const std::string* octets : {&part.key, &*part.octets})
        sum = storage::crc32c_extend(sum, octets->data(), octets->size());
    return sum;
  }

  const session::Ledger& ledger() const { return ledger_; }
  Stamp stamp() const { return stamp_; }
  EntryIndex applied() const { return applied_; }

 protected:
  // As parts(), but a part that may not be in memory is represented by its summary.
  virtual std::vector<StatePart> digested_parts() const { return parts(); }

  session::Ledger ledger_;
  Stamp stamp_;
  EntryIndex applied_;
};

}  // namespace warren::raft_group
