// EntryTrimmer: finds the messages in a queue group's old entries that its durable snapshot still
// references, and rewrites those entries without the bytes of the other messages. A trimmed entry
// has the same format: each slot keeps its number, and a removed message has an empty body. It is
// only valid for reading contents and must never be applied, so it may replace only records below
// the contiguous log.
// Owned by the store's space reclaimer; used on that thread and RocksDB's, one at a time.
// docs/internals/design.md §2.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "broker/queue_group/cleaner/slot_filter.h"
#include "broker/queue_group/index_meter.h"
#include "broker/queue_group/queue_state.h"
#include "storage/disk/record_trimmer.h"
#include "storage/snapshot_store.h"

namespace warren::queue_group {

// Returns an entry's data with the bytes of only those slots for which `wanted(slot, queues)` is
// true. Commands other than publishes are omitted. Returns nullopt if the entry contains parts of
// large bodies or is malformed.
using WantedSlot = std::function<bool(Slot slot, std::span<const QueueId> queues)>;
std::optional<std::string> trim_entry(std::string_view data, const WantedSlot& wanted);

class EntryTrimmer final : public storage::RecordTrimmer {
 public:
  // Returns null for the catalog group, or if the snapshot is damaged. The snapshot's next reader
  // reports the damage.
  static std::unique_ptr<storage::RecordTrimmer> make(raft::GroupId group,
                                                      storage::SnapshotReader& snapshot,
                                                      const IndexGauge& gauge);
  // `next_parts` returns the snapshot's parts in the order of their keys, and then none.
  static std::unique_ptr<storage::RecordTrimmer> from_parts(
      const std::function<std::vector<storage::SnapshotPart>()>& next_parts,
      const IndexGauge& gauge = {});

  std::size_t size() const override;
  std::vector<raft::Index> sample(std::size_t count, raft::Index end) const override;
  std::size_t weigh(raft::Index index, std::string_view data) override;
  bool may_be_sparse(raft::Index index) const override;
  std::optional<std::string> trim(raft::Index index, std::string_view data) const override;

 private:
  explicit EntryTrimmer(const IndexGauge& gauge)
      : state_(QueueParts::default_span, {}, gauge), paged_meter_(gauge) {}
  // Returns nullopt if the entry has references of a kind that this class does not look for.
  std::optional<std::string> without_settled(EntryIndex entry, std::string_view data,
                                             std::uint64_t& slots) const;

  void count_paged(std::string_view page);
  // True if regrouping has copied a queue's message there, and the queue still has it.
  bool is_place_of_message(MessageId place) const;

  QueueState state_;          // without the rows of pages
  queue::LiveEntries paged_;  // the references that those rows hold
  IndexMeter paged_meter_;
  SlotFilter cleaned_;  // the rows of the pages that the cleaner has written
  std::set<std::pair<QueueId, Ordinal>> cleaned_pages_;  // by their first offsets
  std::vector<MessageId> dead_letters_;  // sorted; one per queue that dead-lettered the message
  // The runs of all queues' BodyPlaces, by their first place.
  std::map<MessageId, std::pair<const queue::QueueRecord*, Ordinal>> regrouped_;
  std::uint64_t sampled_ = 0;  // number of entries sampled
  std::uint64_t slots_ = 0;    // total slots in the sampled entries
};

}  // namespace warren::queue_group
