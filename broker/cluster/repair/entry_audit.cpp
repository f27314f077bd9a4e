#include "broker/cluster/repair/entry_audit.h"

#include <algorithm>
#include <utility>

#include "broker/cluster/lane/needed_entries.h"

namespace warren::cluster {

namespace {

constexpr std::size_t audit_bytes_per_ms = 2u << 10;  // a quarter of the scrub's rate
constexpr std::size_t audit_piece_bytes = 128u << 10, most_audit_piece_entries = 64;
// In bytes: a small entry costs more than its size, and a damaged one causes a repair.
constexpr std::size_t audit_entry_cost = 128, audit_damage_cost = 4u << 10;

}  // namespace

EntryAudit::EntryAudit(Lane& lane, storage::GroupLog& log, Report report)
    : lane_(lane), log_(log), report_(std::move(report)), pause_(lane.reactor()) {}

void EntryAudit::start(Milliseconds delay) {
  if (std::exchange(is_running_, true)) return;
  pause_.start(delay, [this] {
    const auto& groups = lane_.groups().driver().groups();
    groups_.assign(groups.begin(), groups.end());
    next_group();
  });
}

const raft_group::Group* EntryAudit::readable_group() const {
  const raft_group::Group* group = lane_.groups().find(GroupId(group_.value));
  return group != nullptr && group->is_readable() ? group : nullptr;
}

void EntryAudit::next_group() {
  named_ = storage::IndexRuns();
  is_running_ = !groups_.empty();
  if (!is_running_) return;
  group_ = groups_.back();
  groups_.pop_back();
  if (const raft_group::Group* group = readable_group())
    named_ = group->snapshots().named_entries();
  read_through_ = {};
  piece_entries_ = 1;
  pause_.start(Milliseconds(1), [this] { read_piece(); });
}

void EntryAudit::read_piece() {
  std::vector<raft::Index> piece;
  while (piece.size() < piece_entries_) {
    const auto next = storage::first_above(named_, read_through_);
    if (!next) break;
    piece.push_back(read_through_ = *next);
  }
  const raft_group::Group* group = readable_group();
  if (piece.empty() || group == nullptr) return next_group();
  std::erase_if(piece,
                [&](raft::Index one) { return !group->replica().names(EntryIndex(one.value)); });
  log_.read_entries_async(group_, std::move(piece), [this](std::vector<storage::ReadEntry> reads) {
    return [this, reads = std::move(reads)] { on_read(reads); };
  });
}

void EntryAudit::on_read(const std::vector<storage::ReadEntry>& reads) {
  const raft_group::Group* group = readable_group();
  if (group == nullptr) return next_group();
  std::size_t cost = audit_entry_cost;
  for (const storage::ReadEntry& read : reads) {
    cost += read.entry ? read.entry->bytes().size() + audit_entry_cost : audit_damage_cost;
    if (read.entry || !group->replica().names(EntryIndex(read.index.value))) continue;
    if (!read.error.empty()) report_({group_, read.index, read.error});
    // A replica that is catching up names entries that were settled before its snapshot was sent.
    else if (read.index > may_lack_through(lane_, GroupId(group_.value)) &&
             group->is_current(lane_.reactor().now()))
      report_({group_, read.index, storage::missing_entry});
  }
  piece_entries_ = std::clamp<std::size_t>(piece_entries_ * audit_piece_bytes / cost, 1,
                                           std::min(2 * piece_entries_, most_audit_piece_entries));
  pause_.start(Milliseconds(cost / audit_bytes_per_ms + 1), [this] { read_piece(); });
}

}  // namespace warren::cluster
