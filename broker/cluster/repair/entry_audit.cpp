#include "broker/cluster/repair/entry_audit.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "storage/index_runs.h"

namespace warren::cluster {

namespace {

constexpr std::size_t audit_bytes_per_ms = 2u << 10;  // a quarter of the scrub's lowest rate
constexpr std::size_t audit_piece_bytes = 128u << 10, most_audit_piece_entries = 64;
// In bytes: a small entry costs more than its size, and a damaged one causes a repair.
constexpr std::size_t audit_entry_cost = 128, audit_damage_cost = 4u << 10;
constexpr std::chrono::seconds audit_save_interval{5};

}  // namespace

EntryAudit::EntryAudit(Lane& lane, storage::GroupLog& log, storage::ReadPool& pool,
                       std::string position_path, Report report)
    : lane_(lane),
      log_(log),
      pool_(pool),
      position_path_(std::move(position_path)),
      report_(std::move(report)),
      resumed_from_(storage::read_scrub_position(position_path_)),
      pause_(lane.reactor()) {}

void EntryAudit::start(Milliseconds delay) {
  if (std::exchange(is_running_, true)) return;
  pause_.start(delay, [this] { begin_pass(); });
}

void EntryAudit::begin_pass() {
  const auto& groups = lane_.groups().driver().groups();
  groups_.assign(groups.begin(), groups.end());
  std::ranges::sort(groups_);
  if (resumed_from_)
    std::erase_if(groups_, [this](raft::GroupId id) { return id > resumed_from_->group; });
  saved_at_ = lane_.reactor().now();
  next_group();
}

void EntryAudit::save(std::optional<storage::ScrubPosition> position) {
  saved_at_ = lane_.reactor().now();
  pool_.submit_background([path = position_path_, position](storage::Database&) {
    storage::write_scrub_position(path, position);
  });
}

const raft_group::Group* EntryAudit::readable_group() const {
  const raft_group::Group* group = lane_.groups().find(GroupId(group_.value));
  return group != nullptr && group->is_readable() ? group : nullptr;
}

void EntryAudit::next_group() {
  if (groups_.empty()) {
    save(std::nullopt);
    // What precedes the saved position may have been lost while the node was down.
    is_running_ = std::exchange(resumed_from_, std::nullopt).has_value();
    if (is_running_) pause_.start(Milliseconds(1), [this] { begin_pass(); });
    return;
  }
  group_ = groups_.back();
  groups_.pop_back();
  last_ = readable_group() ? lane_.groups().driver().status(group_).applied : raft::Index();
  const bool resumes = resumed_from_ && resumed_from_->group == group_;
  read_through_ = resumes ? resumed_from_->index : raft::Index();
  piece_entries_ = 1;
  pause_.start(Milliseconds(1), [this] { read_piece(); });
}

void EntryAudit::read_piece() {
  const raft_group::Group* group = readable_group();
  if (group == nullptr || read_through_ >= last_) return next_group();
  if (lane_.reactor().now() - saved_at_ >= audit_save_interval)
    save(storage::ScrubPosition{.group = group_, .index = read_through_});
  std::vector<raft::Index> piece;
  for (const auto& run : group->snapshots().named_entries(read_through_, piece_entries_))
    for (raft::Index one = run.first; one <= std::min(run.last, last_); one = one.next())
      piece.push_back(one);
  if (piece.empty()) return next_group();
  read_through_ = piece.back();
  std::erase_if(piece,
                [&](raft::Index one) { return !group->replica().names(EntryIndex(one.value)); });
  const auto digest = [this](std::vector<storage::ReadEntry> reads) {
    return [this, reads = std::move(reads)] { on_read(reads); };
  };
  log_.read_entries_async(group_, std::move(piece), digest, storage::EntryData::copied,
                          storage::ReadUrgency::background);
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
    else if (group->is_current(lane_.reactor().now()))
      report_({group_, read.index, storage::missing_entry});
  }
  piece_entries_ = std::clamp<std::size_t>(piece_entries_ * audit_piece_bytes / cost, 1,
                                           std::min(2 * piece_entries_, most_audit_piece_entries));
  pause_.start(Milliseconds(cost / audit_bytes_per_ms + 1), [this] { read_piece(); });
}

}  // namespace warren::cluster
