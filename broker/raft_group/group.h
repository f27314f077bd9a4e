// Group: one Raft group on this node, whatever it holds. It decides when its replica begins and
// ends to lead. Owned by a GroupSet, on its reactor.
#pragma once

#include <deque>
#include <functional>
#include <span>
#include <string>

#include "broker/raft_group/answered_rounds.h"
#include "broker/raft_group/group_meter.h"
#include "broker/raft_group/group_time.h"
#include "broker/raft_group/ports.h"
#include "broker/raft_group/replica.h"
#include "broker/raft_group/snapshots.h"
#include "raft/driver.h"

namespace warren::raft_group {

struct GroupConfig {
  raft::Config raft;  // its seed is mixed with each group's number
  SnapshotConfig snapshots;
  std::string boot_id;  // what Now::boot counts from; empty: unknown
  // A leader that was booted anew, as all whom it can ask, waits so long for the others' clocks.
  Milliseconds time_patience{300};
  // Sees each entry before it is applied. May be empty.
  std::function<void(GroupId, const raft::Entry&)> observe;
};

// The replica lives until it is asked for again under that id.
using MakeReplica = std::function<Replica&(GroupId, Ports&)>;

// What all groups of a set work with.
struct Surroundings {
  const GroupConfig config;
  GroupStore& store;
  raft::Driver& driver;
  const MakeReplica make_replica;
  const Send send;
};

class Group final : private Ports {
 public:
  Group(GroupId id, const Surroundings& around, bool abstains, BootTime now);

  // What was on disk. An error: its snapshot is damaged.
  Result<void> load(const raft::StoredGroup& stored, BootTime now);

  // From Raft.
  void apply(std::span<const raft::Entry> entries, BootTime now);
  void on_status(const raft::Status& status, Now now);
  // The group's time rides on heartbeats and their answers.
  void tell_time(raft::Message& message, Now now) const;
  void hear_time(const raft::Message& message, BootTime now);

  void on_message(session::ToHost message, BootTime now);
  void tick(BootTime now);
  bool act(Now now);  // true: more is due at once
  BootTime next_deadline() const;
  void stop_leading();

  // A leader's snapshot replaces what is stored between begin and finish. False: not now.
  bool begin_install(const raft::SnapshotMeta& meta);
  Result<void> finish_install(const raft::SnapshotMeta& meta, BootTime now);
  void cancel_install();
  bool has_snapshot_under_way() const { return installing_ || snapshots_.writing(); }

  Replica& replica() const { return replica_; }
  const GroupMeter& meter() const { return meter_; }
  const Snapshots& snapshots() const { return snapshots_; }

 private:
  raft::ProposeResult propose(std::shared_ptr<const std::string> entry) override;
  void send(session::ToClient message) override;
  void read_entries(std::vector<EntryIndex> entries) override;
  std::optional<BootTime> led_at() const override { return rounds_.led_at(); }

  bool waits_for_time() const;
  void try_to_lead(Now now);
  void refuse(const session::ToHost& message);

  const raft::GroupId id_;
  const Surroundings& around_;
  Replica& replica_;
  Snapshots snapshots_;
  raft::Status status_;
  raft::Term no_op_term_;              // of the last applied no-op: its leader may begin
  std::deque<session::ToHost> early_;  // for a leader that has not begun
  AnsweredRounds rounds_;
  GroupTime time_;
  TimeInquiry inquiry_;  // while it is elected, until the time is known
  bool installing_ = false;
  GroupMeter meter_;
};

}  // namespace warren::raft_group
