// Group: how a follower stages entries from its leader, and switches to a snapshot.
#include <algorithm>
#include <utility>

#include "broker/base/check.h"
#include "broker/raft_group/group.h"

namespace warren::raft_group {

std::optional<raft::Index> Group::held_by(raft::MemberId member) const {
  const auto report = held_.find(member);
  if (report == held_.end() || report->second.needed_from == raft::Index()) return std::nullopt;
  return report->second.needed_from.previous();
}

raft::Index Group::applied() const {
  return is_suspended() || installing_ != Install::none
             ? context_.driver.status(id_).applied
             : raft::Index(replica_.state().applied().value);
}

raft::Index Group::held() const {
  const auto staged = context_.store.staged(id_);
  return staged && staged->cluster_id ? std::max(applied(), staged->through) : applied();
}

// Staged entries replace the replica's own from where they begin, so they must leave no gap.
void Group::discard_unusable_staging(std::optional<std::uint64_t> cluster_id) {
  const auto staged = context_.store.staged(id_);
  if (staged && (!cluster_id || staged->cluster_id != cluster_id || staged->through < applied()))
    context_.store.discard_staged(id_);
}

bool Group::may_stage(raft::Term term, std::uint64_t cluster_id, raft::Index after) {
  if (installing_ != Install::none || !suspension_.takes_snapshots() || status_.is_leader ||
      status_.diverged || term < status_.term)
    return false;
  discard_unusable_staging(cluster_id);
  return after <= held();
}

bool Group::begin_install(const raft::SnapshotMeta& meta, std::optional<std::uint64_t> cluster_id) {
  // A local snapshot that is being written finishes soon, and the leader retries.
  if (has_snapshot_under_way() || !suspension_.takes_snapshots()) return false;
  discard_unusable_staging(cluster_id);
  if (cluster_id && meta.index > applied() && meta.index != held()) return false;
  if (context_.driver.begin_restore(id_, meta)) {
    installing_ = Install::with_log;
  } else if (is_suspended() && meta.index >= suspension_.current()->step.index) {
    const raft::Status status = context_.driver.status(id_);
    if (meta.index <= status.applied && !status.diverged) installing_ = Install::state_only;
  }
  return installing_ != Install::none;
}

// Capturing `this` is safe: a group is not removed while it installs a snapshot.
void Group::load_install(const raft::SnapshotMeta& meta, Loaded loaded) {
  const auto state = std::make_shared<std::unique_ptr<GroupState>>(replica_.make_state());
  const auto load = suspension_.guarded({meta.index, meta.term, true}, [this, meta, state] {
    const Result<void> done = snapshots_.load(meta, **state);
    CHECK(done.has_value(), "group {}: the installed snapshot cannot be read: {}", id_.value,
          done.error().text);
  });
  context_.store.run_in_background(id_, [load, state, loaded = std::move(loaded)] {
    load();
    return [state, loaded] { loaded(std::move(*state)); };
  });
}

void Group::finish_install(const raft::SnapshotMeta& meta, std::unique_ptr<GroupState> state,
                           BootTime now) {
  stop_leading();
  const auto former = std::make_shared<std::unique_ptr<GroupState>>();
  suspension_.attempt({meta.index, meta.term, true}, [&] {
    *former = snapshots_.adopt(meta, std::move(state));
    return true;
  });
  context_.store.run_in_background(id_, [former] {
    former->reset();
    return [] {};
  });
  suspension_.end();
  no_op_term_ = raft::Term();
  time_.on_applied(replica_.state().stamp(), now);
  if (std::exchange(installing_, Install::none) == Install::with_log)
    return context_.driver.restore_snapshot(id_, meta);
  context_.driver.replay_after(id_, meta.index);
}

// A reset that was ignored during the install is found again.
void Group::cancel_install() {
  if (const auto staged = context_.store.staged(id_); staged && !staged->cluster_id)
    context_.store.discard_staged(id_);
  if (std::exchange(installing_, Install::none) == Install::with_log)
    return context_.driver.cancel_restore(id_);
  context_.driver.replay_after(id_, suspension_.current()->step.index);
}

}  // namespace warren::raft_group
