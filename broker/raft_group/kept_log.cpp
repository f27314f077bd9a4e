#include "broker/raft_group/kept_log.h"

#include <algorithm>
#include <iterator>
#include <utility>

namespace warren::raft_group {

void KeptLog::restart(raft::Index snapshot, std::uint64_t log_bytes) {
  *this = {};
  checkpoints_ = {{snapshot, log_bytes}};
  dropped_ = unheard_ = snapshot;
}

// This interval may be longer than the one in an allowance, which is 0 after a restart.
void KeptLog::on_snapshot(raft::Index snapshot, std::uint64_t log_bytes) {
  const std::uint64_t interval = log_bytes - checkpoints_.back().log_bytes;
  for (auto& [member, transfer] : transfers_)
    transfer.allowance = std::max(transfer.allowance, 2 * interval);
  checkpoints_.push_back({snapshot, log_bytes});
}

void KeptLog::begin_transfer(raft::MemberId member, bool has_staged) {
  transfers_[member] = {checkpoints_.back().snapshot, has_staged};
}

// A follower that gains on the log never falls much further behind than it is now. The size of an
// interval between snapshots is added, because bytes_after() is no more exact than that.
void KeptLog::end_transfer(raft::MemberId member, std::optional<raft::Index> installed) {
  const auto transfer = transfers_.find(member);
  if (transfer == transfers_.end() || transfer->second.allowance != UINT64_MAX) return;
  const bool has_staged = transfers_.extract(transfer).mapped().has_staged;
  const auto behind = installed ? bytes_after(*installed) : std::nullopt;
  if (!behind) return;
  const std::uint64_t interval =
      checkpoints_.back().log_bytes - checkpoints_.rbegin()[checkpoints_.size() > 1].log_bytes;
  transfers_[member] = {*installed, has_staged, 2 * (*behind + interval)};
}

bool KeptLog::on_leader_needs(raft::Index from) {
  const auto held = from == raft::Index() ? std::nullopt : std::optional(from.previous());
  return std::exchange(needed_by_leader_, held) != held;
}

std::optional<std::uint64_t> KeptLog::bytes_after(raft::Index index) const {
  if (index < dropped_) return std::nullopt;
  const auto later = std::ranges::upper_bound(checkpoints_, index, {}, &Checkpoint::snapshot);
  return checkpoints_.back().log_bytes - std::prev(later)->log_bytes;
}

void KeptLog::need(raft::Index held, std::uint64_t limit) {
  if (const auto bytes = bytes_after(held); bytes && *bytes <= limit)
    needed_ = std::min(needed_.value_or(held), held);
}

// The sender gives up on a member that hangs, but nothing ends the wait for one that has left.
bool KeptLog::is_finishing(const raft::MemberProgress& member) const {
  const auto transfer = transfers_.find(member.member);
  return transfer != transfers_.end() && transfer->second.has_staged &&
         (transfer->second.allowance == UINT64_MAX || member.recently_active);
}

void KeptLog::need_for(const raft::MemberProgress& member, std::uint64_t limit) {
  const bool is_current = member.recently_active && member.match >= checkpoints_.back().snapshot;
  const auto transfer = transfers_.find(member.member);
  if (transfer == transfers_.end()) {
    if (!is_current && !member.in_snapshot)
      need(member.match != raft::Index() ? member.match : needed_by_leader_.value_or(unheard_),
           limit);
  } else if (is_current) {
    transfers_.erase(transfer);
  } else {
    need(std::max(member.match, transfer->second.snapshot),
         std::max(limit, transfer->second.allowance));
  }
}

// A leader keeps the short log back to its slowest follower. A follower keeps it back to the
// previous snapshot: if it becomes leader, it needs that for members that were briefly unreachable.
raft::Index KeptLog::plan(const LogReaders& readers, const Limits& limits) {
  const Checkpoint newest = checkpoints_.back();
  raft::Index unwanted = newest.snapshot;
  for (const raft::MemberProgress& member : readers.followers)
    unwanted = member.recently_active && !member.in_snapshot ? std::min(unwanted, member.match)
                                                             : raft::Index();
  if (!readers.leads && !limits.is_idle && checkpoints_.size() > 1)
    unwanted = checkpoints_.rbegin()[1].snapshot;
  unwanted = std::min(unwanted, readers.archived.value_or(unwanted));
  const auto oldest = std::ranges::find_if(checkpoints_, [&](const Checkpoint& one) {
    return newest.log_bytes - one.log_bytes <= limits.short_log;
  });
  unwanted = std::max(unwanted, oldest->snapshot);

  needed_.reset();
  if (!readers.leads) transfers_.clear();
  for (const raft::MemberProgress& member : readers.followers)
    if (limits.long_log || is_finishing(member)) need_for(member, limits.long_log.value_or(0));
  if (!readers.leads && needed_by_leader_ && limits.long_log)
    need(*needed_by_leader_, *limits.long_log);
  // An archive that the log does not reach copies live entries up to its start, and then needs it.
  // Every replica hears of the archive itself, so needed_from() leaves it out.
  if (const raft::Index held = std::max(readers.archived.value_or(unwanted), dropped_);
      limits.long_log && bytes_after(held) <= std::max(*limits.long_log, limits.archive_log))
    unwanted = std::min(unwanted, held);
  dropped_ = std::max(dropped_, std::min(unwanted, needed_.value_or(unwanted)));
  if (!readers.leads) unheard_ = dropped_;
  while (checkpoints_.size() > 2 && checkpoints_[1].snapshot <= dropped_)
    checkpoints_.pop_front();
  return dropped_.next();
}

}  // namespace warren::raft_group
