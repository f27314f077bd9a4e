// EntryTrimmer: which messages of a queue group's old entries its durable snapshot still names, and
// those entries without the others' octets. What is left is an entry of the same format: each slot
// keeps its number, and what is gone is an empty body. It is good for readers of contents alone and
// must never be applied, so only records below the contiguous log may be replaced by it.
// Owned by the store's keeper of space, on its thread and RocksDB's, one at a time.
// docs/design.md §2.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "broker/queue_group/queue_state.h"
#include "storage/record_trimmer.h"

namespace warren::queue_group {

// An entry's data with the octets of those slots alone for which `wanted(slot, queues)` is true.
// Commands other than publishes are left out. Nothing: it has parts of large bodies, or is
// malformed.
using WantedSlot = std::function<bool(Slot slot, std::span<const QueueId> queues)>;
std::optional<std::string> trim_entry(std::string_view data, const WantedSlot& wanted);

class EntryTrimmer final : public storage::RecordTrimmer {
 public:
  // Null: the group is the catalog, or the snapshot is damaged, which its next reader reports.
  static std::unique_ptr<storage::RecordTrimmer> make(raft::GroupId group,
                                                      storage::SnapshotReader& snapshot);

  std::size_t size() const override;
  std::vector<raft::Index> sample(std::size_t count, raft::Index end) const override;
  std::size_t weigh(raft::Index index, std::string_view data) override;
  bool may_be_sparse(raft::Index index) const override;
  std::optional<std::string> trim(raft::Index index, std::string_view data) const override;

 private:
  EntryTrimmer() = default;
  // Nothing: the entry has something that is named in a way that is not looked for here.
  std::optional<std::string> without_settled(EntryIndex entry, std::string_view data,
                                             std::uint64_t& slots) const;

  QueueState state_;
  std::vector<MessageId> dead_letters_;  // sorted; one for each queue where it died
  std::uint64_t sampled_ = 0;            // entries
  std::uint64_t slots_ = 0;              // that they had
};

}  // namespace warren::queue_group
