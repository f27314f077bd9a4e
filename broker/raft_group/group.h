// Group: one Raft group on this node, independent of its state machine. It decides when its replica
// starts and stops leading. Owned by a GroupSet, on its reactor.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "broker/raft_group/answered_rounds.h"
#include "broker/raft_group/granted_leases.h"
#include "broker/raft_group/group_meter.h"
#include "broker/raft_group/group_time.h"
#include "broker/raft_group/ports.h"
#include "broker/raft_group/replica.h"
#include "broker/raft_group/replica_lag.h"
#include "broker/raft_group/snapshots.h"
#include "broker/raft_group/suspension.h"
#include "broker/raft_group/voter_reports.h"
#include "broker/raft_group/wall_clocks.h"
#include "raft/driver.h"

namespace warren::raft_group {

struct GroupConfig {
  raft::Config raft;  // its seed is mixed with each group's number
  SnapshotConfig snapshots;
  std::string boot_id;  // identifies the boot that Now::boot counts from; empty if unknown
  // How long a new leader waits for the other members' clocks if it and all members that it can
  // reach have rebooted.
  Milliseconds time_patience{300};
  // Half of the attach grace period: no delivery lease is longer, and a leader of an earlier
  // release, which asks for no lease, delivers for this long.
  Milliseconds lease_limit{1000};
  // How long a planned transfer waits for the replica to become ready.
  Milliseconds handover_patience{250};
  // Sees each entry before it is applied. May be empty.
  std::function<void(GroupId, const raft::Entry&)> observe;
  std::shared_ptr<FailureRecords> failures;  // may be null
};

// The replica must stay alive until this is called again with the same id.
using MakeReplica = std::function<Replica&(GroupId, Ports&)>;

// See peers::Wire::unheard_nodes().
using UnheardNodes = std::function<std::vector<raft::UnheardNode>()>;

// The dependencies that all groups of a GroupSet share.
struct GroupContext {
  const GroupConfig config;
  GroupStore& store;
  raft::Driver& driver;
  const MakeReplica make_replica;
  const Send send;
  const UnheardNodes unheard_nodes;
  const std::function<void(GroupId, std::function<void(bool)>)> confirm_lead;
  const Standstills& standstills;
};

class Group final : private Ports {
 public:
  Group(GroupId id, const GroupContext& context, bool abstains, BootTime now);

  // Loads the group's stored state. Fails if its snapshot is damaged and it has no other voter.
  Result<void> load(const raft::StoredGroup& stored, BootTime now);

  // Callbacks from Raft. Here and in act(), `now` is without the standstills.
  void apply(std::span<const raft::Entry> entries, BootTime now);
  void on_status(const raft::Status& status, Now now);
  // The group's replicated time is carried in heartbeats and their replies.
  void write_time(raft::Message& message, Now now) const;
  void read_time(const raft::Message& message, BootTime now);
  // So are the delivery leases, and the voters' reports about them and about unheard nodes.
  void write_lease(raft::Message& message, BootTime now) const;
  void read_lease(const raft::Message& message, BootTime now);
  // And so are the leader's applied index, which entries a member needs, and whether it has
  // readers.
  void write_progress(raft::Message& message) const;
  void read_progress(const raft::Message& message, BootTime now);

  // Returns true if the sender is suspended, and should be sent the durable snapshot now.
  bool needs_repair(const raft::Message& message);

  // Passes the entries that are not applied yet to `apply`, until it returns false or the next one
  // is known to crash.
  void preview(const std::function<bool(const raft::Entry&)>& apply);
  // Runs `work`, which reads a suspended replica's state and log, unless the replica has no state
  // or that has crashed it before.
  void examine_failure(const std::function<void()>& work);
  // A suspended replica takes part in Raft, but applies nothing and never starts leading.
  const Suspension& suspension() const { return suspension_; }
  // By this node's clock alone.
  WallOffset own_wall_offset(Now now) const {
    const Stamp wall = now.without(standstills()).wall;
    return {time_.known() ? WallOffset::between(wall, time_.stamp(now.boot)).ms : 0,
            &standstills()};
  }
  bool is_suspended() const { return suspension_.current().has_value(); }

  // While a follower has readers, its leader announces every commit at once.
  void set_has_readers(bool has_readers) { has_readers_ = has_readers; }
  // False while the replica's state is being replaced, or may be wrong.
  bool is_readable() const {
    return installing_ == Install::none && !status_.diverged && !is_suspended() && !is_damaged();
  }
  // True if a reader may wait here, because new entries arrive without much delay.
  bool is_current(BootTime now) const;

  void on_message(session::ToHost message, BootTime now);
  void tick(BootTime now);
  bool act(Now now);  // returns true if more work is ready
  BootTime next_deadline() const;
  void stop_leading();
  // A planned transfer of leadership. Returns false if it cannot start.
  bool hand_over(raft::MemberId to, BootTime now);

  // The last index up to which the follower holds all live entries, by its own recent report.
  // Nothing if it is silent, or runs 0.5.0, which reports none.
  std::optional<raft::Index> held_by(raft::MemberId member) const;
  bool has_heard(raft::MemberId member) const { return held_.contains(member); }
  raft::Index applied() const;  // by Raft, even if a suspended replica has ignored the entries

  // Returns true if the leader of `term` may stage the live entries above `after`.
  bool may_stage(raft::Term term, std::uint64_t cluster_id, raft::Index after);
  // A snapshot from the leader replaces the stored state between begin_install() and
  // finish_install(). begin_install() returns false if that is not possible now. With `cluster_id`,
  // all of the snapshot's entries must have been staged.
  bool begin_install(const raft::SnapshotMeta& meta, std::optional<std::uint64_t> cluster_id);
  // Call it once the store has switched to the snapshot. It loads the state in the background, and
  // `loaded` must pass that to finish_install().
  using Loaded = std::function<void(std::unique_ptr<GroupState>)>;
  void load_install(const raft::SnapshotMeta& meta, Loaded loaded);
  void finish_install(const raft::SnapshotMeta& meta, std::unique_ptr<GroupState> state,
                      BootTime now);
  void cancel_install();
  bool has_snapshot_under_way() const {
    return installing_ != Install::none || snapshots_.writing();
  }

  Replica& replica() const { return replica_; }
  const GroupMeter& meter() const { return meter_; }
  Snapshots& snapshots() { return snapshots_; }
  const Snapshots& snapshots() const { return snapshots_; }

 private:
  raft::ProposeResult propose(std::shared_ptr<const std::string> entry) override;
  void send(session::ToClient message) override;
  void read_entries(std::vector<EntryIndex> entries) override;
  void repair_entry(EntryIndex entry) override;
  std::optional<BootTime> led_at() const override { return rounds_.led_at(); }
  BootTime lease_ends() const override { return rounds_.lease_ends(); }
  void send_heartbeats() override { context_.driver.read_index(id_, 0); }
  void confirm_lead(const std::function<void(bool)>& done) override {
    context_.confirm_lead(GroupId(id_.value), done);
  }
  WallOffset wall_offset() const override { return {wall_clocks_.offset().ms, &standstills()}; }
  const Standstills& standstills() const override { return context_.standstills; }
  void begin_leader_work() override { suspension_.begin_leader_work(); }
  void end_leader_work() override { suspension_.end_leader_work(); }

  // A suspended replica that has the entries of a snapshot keeps its log. After a reset, no
  // entry is applied until the empty state is durable.
  enum class Install : std::uint8_t { none, with_log, state_only, empty_state };
  struct Handover {
    raft::MemberId to;
    BootTime deadline;  // `never` once Raft's transfer has started
  };

  struct HeldReport {
    raft::Index needed_from;  // see raft::Message
    BootTime at;
  };

  void apply_entry(const raft::Entry& entry, BootTime now);
  void reset(const raft::Entry& entry, BootTime now);
  bool is_damaged() const { return !replica_.state().damage().empty(); }
  // Returns true if this call has suspended the replica.
  bool suspend_if_damaged();
  void finish_applying(BootTime now);
  void report_absences(BootTime now);
  void continue_handover(BootTime now);
  bool waits_for_time() const;
  void try_to_lead(Now now);
  void refuse(const session::ToHost& message);
  raft::Index held() const;
  void discard_unusable_staging(std::optional<std::uint64_t> cluster_id);

  const raft::GroupId id_;
  const GroupContext& context_;
  Replica& replica_;
  Snapshots snapshots_;
  raft::Status status_;
  raft::Term no_op_term_;  // term of the last applied no-op; that term's leader may start
  std::deque<session::ToHost> early_;  // received after the election, before leading starts
  AnsweredRounds rounds_;
  GrantedLeases leases_;
  VoterReports reports_;
  std::map<raft::MemberId, HeldReport> held_;
  std::optional<Handover> handover_;
  GroupTime time_;
  TimeInquiry inquiry_;  // used after an election, until the group's time is known
  WallClocks wall_clocks_;
  raft::Term time_received_in_;  // the last term whose leader has sent the group's time
  Install installing_ = Install::none;
  Suspension suspension_;
  GroupMeter meter_;
  ReplicaLag lag_;
  bool has_readers_ = false;
};

}  // namespace warren::raft_group
