// QueueReplica: this node's replica of a queue group: its state, and its QueueLeader while the node
// is the leader. On the group's reactor; pure.
#pragma once

#include <map>
#include <memory>

#include "broker/queue_group/leader/queue_leader.h"
#include "broker/queue_group/light_publishers.h"
#include "broker/raft_group/replica.h"

namespace warren::queue_group {

// Shared by the replicas of one lane, and outlives them.
struct LeaderSetting {
  LeaderConfig config;
  Tell tell;
  std::shared_ptr<const catalog::Snapshot> catalog;  // the latest snapshot
  CatalogIndex floor{};  // an index that every live node's catalog has reached
};

// Learns of the changes of a replica's state.
class ReplicaWatcher {
 public:
  virtual ~ReplicaWatcher() = default;
  virtual void on_applied(const QueueApplied& applied) = 0;
  virtual void on_restored() = 0;  // a snapshot replaces the state
};

class QueueReplica final : public raft_group::Replica {
 public:
  QueueReplica(GroupId id, raft_group::Ports& ports, const LeaderSetting& setting)
      : id_(id), ports_(ports), setting_(setting) {}

  QueueState& state() override { return *state_; }
  std::unique_ptr<raft_group::GroupState> make_state() const override;
  std::unique_ptr<raft_group::GroupState> replace_state(
      std::unique_ptr<raft_group::GroupState> state) override;
  Result<void> apply(const raft::Entry& entry) override;
  bool on_applied(BootTime now, raft_group::IndexRanges& dead) override;

  bool names(EntryIndex entry) const override { return !state_->entry_dead(entry); }
  void for_each_named(EntryIndex after,
                      const std::function<bool(EntryIndex)>& visit) const override {
    state_->machine().live_entries().for_each(after, visit);
  }
  std::uint64_t stored_messages() const override {
    return state_->machine().live_entries().all_references();
  }
  // A backup fetches the messages that it has listed, and some may be replaced by then.
  bool defers_snapshots() const override {
    return leader_ != nullptr && leader_->reconciler().are_transfers_held();
  }
  raft_group::EntryReader reader() override;

  void lead(Term term, Stamp begin, BootTime now) override;
  bool leads() const override { return leader_ != nullptr; }
  void end(NodeId hint) override {
    as_leader([&] { std::exchange(leader_, nullptr)->end(hint); });
  }
  void on_message(session::ToHost message, BootTime now) override {
    as_leader([&] { leader_->on_message(std::move(message), now); });
  }
  void on_lost(NodeId node, BootTime now) override {
    as_leader([&] { leader_->on_lost(node, now); });
  }
  void on_absences(const queue::Absences& absences, BootTime now) override {
    as_leader([&] { leader_->on_absences(absences, now); });
  }
  void begin_handover() override {
    as_leader([&] { leader_->begin_handover(); });
  }
  bool is_ready_for_handover() const override { return leader_->is_ready_for_handover(); }
  void cancel_handover() override {
    as_leader([&] { leader_->cancel_handover(); });
  }
  bool act(BootTime now) override;
  BootTime next_deadline() const override { return leader_->next_deadline(); }

  // A crash or an exception in `work` counts against this replica's leadership.
  void as_leader(const auto& work) noexcept {
    ports_.begin_leader_work();
    work();
    ports_.end_leader_work();
  }
  QueueLeader* leader() const { return leader_.get(); }
  void set_watcher(ReplicaWatcher* watcher) { watcher_ = watcher; }  // null: none
  // Reports those of other nodes from now on. The argument outlives this.
  void report_to(LightPublishers& light_publishers) { light_publishers_ = &light_publishers; }

 private:
  void find_light_publishers(const QueueApplied& applied, BootTime now);

  const GroupId id_;
  raft_group::Ports& ports_;
  const LeaderSetting& setting_;
  std::unique_ptr<QueueState> state_ = std::make_unique<QueueState>(
      setting_.config.segment_span, setting_.config.parts, setting_.config.index_gauge);
  QueueApplied applied_;                 // accumulated since the last on_applied()
  std::shared_ptr<QueueLeader> leader_;  // shared, because a read may complete after the term
  ReplicaWatcher* watcher_ = nullptr;
  LightPublishers* light_publishers_ = nullptr;
  std::map<NodeId, BootTime> floods_;  // when each node stops counting as a flood
};

}  // namespace warren::queue_group
