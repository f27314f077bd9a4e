// GroupSet: drives Raft for all groups of one lane, so that a turn needs one write, and one message
// per peer. It decides which replicas exist here, and under which member ids. On one reactor; pure
// if its ports are.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <utility>
#include <vector>

#include "broker/raft_group/group.h"
#include "raft/driver.h"

namespace warren::raft_group {

inline raft::GroupId raft_id(GroupId group) {
  return raft::GroupId(group.value);
}

struct GroupListing {
  GroupId group;
  raft::Status status;
  raft::Index first;                           // the first index of the contiguous log
  std::vector<raft::MemberProgress> progress;  // only if this node is the leader
};

class GroupSet final : private raft::StateMachine, private raft::Transport {
 public:
  struct Owner {
    MakeReplica make_replica;
    Send send;
    // Leader, term, role or members have changed.
    std::function<void(GroupId, const raft::Status&)> on_status;
    std::function<void(GroupId)> on_removed;  // the group's replica may be destroyed
    UnheardNodes unheard_nodes;
  };

  // The store and the transport must outlive the GroupSet.
  GroupSet(GroupConfig config, GroupStore& store, raft::Transport& transport, Owner owner);

  // Adds a group found on disk. Fails if its snapshot is damaged. Later turns apply the log after
  // the snapshot.
  Result<void> add(const raft::StoredGroup& stored, BootTime now);
  void create(GroupId group, raft::MemberId self, const raft::Configuration& initial_members,
              BootTime now, raft::Beginning beginning = {});
  // Removes a group with all its data. Returns false while one of its snapshots is being written,
  // received or sent, or if its log may hold a divergent history.
  bool remove(GroupId group);
  Group* find(GroupId group) const;
  // Returns the local replica if it has that member id. A replica from an older assignment to the
  // same disk is replaced by an empty one, because the group removed the old member before it added
  // the new one.
  Group* find_as(GroupId group, raft::MemberId member, BootTime now);

  // Inputs, in addition to those of the driver. turn() does the work.
  void receive(std::vector<raft::Message> messages, BootTime now);
  void on_message(GroupId group, session::ToHost message, BootTime now);
  void on_lost(NodeId node, BootTime now);  // the streams of all its sessions have failed
  void on_snapshot_sent(raft::GroupId group, raft::MemberId to, raft::Index index, bool ok);
  void tick(std::int64_t ticks, BootTime now);
  // Calls `done(true)` once a quorum has confirmed, after this call, that this node is the leader,
  // and all committed entries are applied.
  void confirm_lead(GroupId group, std::function<void(bool)> done);
  // Calls raft::Raft::abstain for every replica. On return, the records are queued in the store.
  // Returns false if it is too late for some replica.
  bool abstain(bool even_after_voting);
  // Call it before the first turn. Fewer than before are ignored: they come from a catalog that is
  // being repaired.
  void set_standstills(Standstills standstills);
  const Standstills& standstills() const { return standstills_; }
  raft::Driver& driver() { return driver_; }
  GroupStore& store() const { return context_.store; }

  // All groups apply their entries before any leader acts. Returns true if more work is ready.
  bool turn(Now now);
  BootTime next_deadline() const;  // excludes Raft's ticks

  std::vector<GroupListing> listing() const;
  std::optional<raft::Status> status(GroupId group) const;
  bool leads(GroupId group) const;  // elected, and the replica has started leading

 private:
  void apply(raft::GroupId group, std::span<const raft::Entry> entries) override;
  void on_status(raft::GroupId group, const raft::Status& status) override;
  void on_read_ready(raft::GroupId group, std::uint64_t context, bool ok) override;
  void send(std::uint32_t node, std::vector<raft::Message> urgent,
            std::vector<raft::Message> bulk) override;
  void send_snapshot(raft::GroupId group, raft::Term term, raft::MemberId to) override;

  void repair(const raft::Message& request, BootTime now);
  raft::Config raft_config(GroupId group) const;
  Group& make(GroupId group, bool abstains, BootTime now);

  raft::Transport& transport_;
  raft::Driver driver_;
  Standstills standstills_;
  const GroupContext context_;
  const std::function<void(GroupId, const raft::Status&)> on_status_;
  const std::function<void(GroupId)> on_removed_;
  // Groups whose snapshot is being sent, which must not be removed: the transfer would omit the
  // deleted data, and the receiver would treat it as complete.
  std::multiset<raft::GroupId> sending_;
  std::map<std::pair<raft::GroupId, std::uint32_t>, BootTime> next_repair_;  // by node
  std::map<GroupId, std::unique_ptr<Group>> groups_;
  std::map<std::uint64_t, std::function<void(bool)>> confirming_;
  std::uint64_t last_confirming_ = 0;
  Now now_;  // the time of the current turn, without the standstills
};

}  // namespace warren::raft_group
