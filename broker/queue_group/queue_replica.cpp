#include "broker/queue_group/queue_replica.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "broker/base/check.h"
#include "broker/catalog/recovery_marks.h"

namespace warren::queue_group {

std::unique_ptr<raft_group::GroupState> QueueReplica::make_state() const {
  return std::make_unique<QueueState>(setting_.config.segment_span, setting_.config.parts,
                                      setting_.config.index_gauge);
}

std::unique_ptr<raft_group::GroupState> QueueReplica::replace_state(
    std::unique_ptr<raft_group::GroupState> state) {
  if (watcher_ != nullptr) watcher_->on_restored();
  applied_ = {};
  std::unique_ptr<raft_group::GroupState> former = std::move(state_);
  state_.reset(static_cast<QueueState*>(state.release()));
  return former;
}

Result<void> QueueReplica::apply(const raft::Entry& entry) {
  const EntryIndex index(entry.index.value);
  const Term term(entry.term.value);
  applied_.wants_contents = leads() || watcher_ != nullptr;
  if (entry.kind == raft::EntryKind::command)
    return state_->apply(index, term, entry.data, applied_);
  if (entry.kind == raft::EntryKind::no_op)
    state_->apply_no_op(index, term);
  else
    state_->skip(index);
  return {};
}

bool QueueReplica::on_applied(BootTime now, raft_group::IndexRanges& dead) {
  const QueueApplied applied = std::exchange(applied_, {});
  for (EntryIndex index : applied.queues.dead_entries)
    if (!names(index)) dead.add(index.value);
  if (Observer* observer = setting_.config.observer) observer->on_applied(id_, applied);
  if (leader_) as_leader([&] { leader_->on_applied(applied, now); });
  if (watcher_ != nullptr) watcher_->on_applied(applied);
  if (light_publishers_ != nullptr) find_light_publishers(applied, now);
  return !applied.queues.dead_entries.empty() || !applied.queues.settled.empty();
}

// The log does not name channels, so another node is light if all of its recent batches were.
void QueueReplica::find_light_publishers(const QueueApplied& applied, BootTime now) {
  for (const QueueApplied::Recorded& batch : applied.recorded) {
    if (batch.messages == 0 || batch.session.node == setting_.config.self) continue;
    BootTime& floods_until = floods_[batch.session.node];
    if (is_flood(batch.bytes, batch.messages)) floods_until = now + publisher_memory;
    if (now >= floods_until) light_publishers_->on_publish(now);
  }
}

raft_group::EntryReader QueueReplica::reader() {
  return [this, asker = std::weak_ptr(leader_),
          is_replicated = !is_local(id_)](const std::vector<storage::ReadEntry>& entries) {
    std::vector<std::pair<EntryIndex, std::shared_ptr<const EntryContents>>> decoded;
    std::vector<EntryIndex> unreadable;  // a repair may still provide these
    std::vector<EntryIndex> undecodable;
    bool damaged = false;
    for (const storage::ReadEntry& one : entries) {
      if (!one.error.empty() && is_replicated) {
        unreadable.emplace_back(one.index.value);
        continue;
      }
      decoded.emplace_back(one.index.value, contents_read(one));
      const bool is_undecodable = one.entry && !decoded.back().second;
      if (is_undecodable) undecodable.emplace_back(one.index.value);
      damaged |= !one.error.empty() || is_undecodable;
    }
    return [this, asker, damaged, unreadable, undecodable, decoded = std::move(decoded)] {
      if (asker.expired()) return;
      for (const EntryIndex index : unreadable)
        as_leader([&] { leader_->on_unreadable(index); });
      for (const auto& [index, contents] : decoded) {
        as_leader([&] {
          // The entry may have been settled and deleted during the read.
          if (contents || !names(index)) return leader_->on_contents(index, contents);
          // Messages are given up (see Deliveries::lost()) only if no replica can provide them: in
          // a damaged page of a local group, or before a forced recovery. Others wait.
          if (is_local(id_))
            CHECK(damaged, "group {}: entry {} is in no page", id_, index);
          else if (std::ranges::count(undecodable, index) != 0)
            return ports_.repair_entry(index);
          else if (index > catalog::may_lack_through(*setting_.catalog, id_))
            return leader_->on_unreadable(index);
          leader_->on_contents(index, nullptr);
        });
      }
    };
  };
}

void QueueReplica::lead(Term term, Stamp begin, BootTime now) {
  LedGroup group{id_, *state_, ports_, setting_.config, setting_.tell};
  if (is_local(id_)) {
    group.config.dispatcher.local = true;
    group.config.ack_delay = BootTime(0);  // a local group's entries need no sync
  }
  as_leader([&] {
    leader_ = std::make_shared<QueueLeader>(std::move(group), setting_.catalog, term, begin, now);
    leader_->reconciler().set_floor(setting_.floor);
  });
}

bool QueueReplica::act(BootTime now) {
  bool more = false;
  as_leader([&] { more = leader_->turn(now); });
  return more;
}

}  // namespace warren::queue_group
