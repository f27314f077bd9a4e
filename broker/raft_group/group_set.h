// GroupSet: drives Raft for all groups of one lane, so that a turn is one write and one message a
// peer. It decides which replica is here under which name. On one reactor; as pure as its ports.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <span>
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
  raft::Index first;                           // of the contiguous log
  std::vector<raft::MemberProgress> progress;  // where this node leads
};

class GroupSet final : private raft::StateMachine, private raft::Transport {
 public:
  struct Owner {
    MakeReplica make_replica;
    Send send;
    // Leader, term, role or members have changed.
    std::function<void(GroupId, const raft::Status&)> on_status;
    std::function<void(GroupId)> on_removed;  // its replica may go
  };

  // The store and the transport outlive it.
  GroupSet(GroupConfig config, GroupStore& store, raft::Transport& transport, Owner owner);

  // Found on disk. An error: its snapshot is damaged. Turns apply the log above that.
  Result<void> add(const raft::StoredGroup& stored, BootTime now);
  void create(GroupId group, raft::MemberId self, const raft::Configuration& founding, BootTime now,
              raft::Beginning beginning = {});
  // With all its data. False: not while a snapshot of it is written, received or sent.
  bool remove(GroupId group);
  Group* find(GroupId group) const;
  // The replica here, if it is that member. One of an older assignment to this very disk makes way
  // for an empty one: the group let it go before it called for the newer.
  Group* find_as(GroupId group, raft::MemberId member, BootTime now);

  // Inputs, beside those of the driver. turn() does the work.
  void receive(std::vector<raft::Message> messages, BootTime now);
  void on_message(GroupId group, session::ToHost message, BootTime now);
  void on_lost(NodeId node, BootTime now);  // the streams of all its sessions
  void on_snapshot_sent(raft::GroupId group, raft::MemberId to, raft::Index index, bool ok);
  void tick(std::int64_t ticks, BootTime now);
  // `done(true)`: a majority has confirmed since that this node leads, and all that was committed
  // is applied.
  void confirm_lead(GroupId group, std::function<void(bool)> done);
  raft::Driver& driver() { return driver_; }

  // All groups apply before any leader acts. True: more is due at once.
  bool turn(Now now);
  BootTime next_deadline() const;  // beside Raft's ticks

  std::vector<GroupListing> listing() const;
  std::optional<raft::Status> status(GroupId group) const;
  std::vector<raft::Entry> unapplied(GroupId group) const;
  bool leads(GroupId group) const;  // and has begun to

 private:
  void apply(raft::GroupId group, std::span<const raft::Entry> entries) override;
  void on_status(raft::GroupId group, const raft::Status& status) override;
  void on_read_ready(raft::GroupId group, std::uint64_t context, bool ok) override;
  void send(std::uint32_t node, std::vector<raft::Message> urgent,
            std::vector<raft::Message> bulk) override;
  void send_snapshot(raft::GroupId group, raft::Term term, raft::MemberId to) override;

  raft::Config raft_config(GroupId group) const;
  Group& make(GroupId group, bool abstains, BootTime now);

  raft::Transport& transport_;
  raft::Driver driver_;
  const Surroundings around_;
  const std::function<void(GroupId, const raft::Status&)> on_status_;
  const std::function<void(GroupId)> on_removed_;
  // A stream leaves out what is deleted meanwhile, and its receiver would take it for whole.
  std::multiset<raft::GroupId> sending_;
  std::map<GroupId, std::unique_ptr<Group>> groups_;
  std::map<std::uint64_t, std::function<void(bool)>> confirming_;
  std::uint64_t last_confirming_ = 0;
  Now now_;  // of the turn
};

}  // namespace warren::raft_group
