// Owns all Raft groups of one reactor and runs them in turns: everything that one turn wants
// durable is one LogStore::write, everything that it has for one node is one Transport::send. As
// pure as the core: it speaks to the three ports only. Lives on one reactor. Design §1.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "raft/config.h"
#include "raft/ports.h"
#include "raft/ready.h"
#include "raft/types.h"

namespace warren::raft {

class Raft;

class Driver {
 public:
  // The ports outlive the driver. They may call back into it (propose, read_index, …) but for
  // turn(), add_group, create_group and remove_group, which they must not from inside a turn.
  Driver(LogStore& log_store, Transport& transport, StateMachine& machine);
  ~Driver();
  Driver(const Driver&) = delete;
  Driver& operator=(const Driver&) = delete;

  // A group found on disk. Entries up to hard_state.commit above the snapshot are applied again.
  void add_group(const Config& config, const StoredGroup& stored);
  // A group with nothing on disk. A member named in `founding` starts with that configuration as
  // committed entry 1 of term 1, the same on every founder; any other starts empty, silent, and
  // learns everything from the leader that adds it. REQUIRES: the store has never held this member,
  // or `beginning` abstains.
  void create_group(const Config& config, GroupId group, MemberId self,
                    const Configuration& founding, Beginning beginning = {});
  // As Raft::force_configuration.
  void force_configuration(GroupId group, const Configuration& configuration, Term term);
  bool abstain(GroupId group, bool even_after_voting);  // as Raft::abstain
  // As in Raft; the first two are about all groups.
  void protect_logs();
  bool is_any_log_protected() const;
  bool may_discard_log(GroupId group);
  // Replaces Config::replay_bytes_per_tick in all groups, also in later ones.
  void set_replay_pace(std::uint64_t bytes_per_tick);
  // Forgets the group; its later messages and write acknowledgements are ignored.
  void remove_group(GroupId group);
  bool contains(GroupId group) const;
  std::vector<GroupId> groups() const;  // sorted

  // Inputs. Cheap: the work is done by the next turn. Messages of unknown groups, or addressed to
  // another member, are dropped.
  void receive(std::vector<Message> messages);
  // For every 10 ms. `read_ticks`: how long the oldest read of the disk has made no progress.
  void tick(std::uint32_t read_ticks = 0);
  // The host may sleep for so many, if it gives the ticks that it owes before any other input.
  std::uint32_t ticks_until_due() const;
  void on_written(std::uint64_t number);
  void on_stream_reset(std::uint32_t node);  // a peer's process seems gone
  // `index`: the snapshot's. A failed one is started again later.
  void on_snapshot_sent(GroupId group, MemberId to, Index index, bool ok);

  // Does what the inputs made due. True: more is due already, call again soon (after a yield).
  bool turn();
  bool idle() const { return dirty_.empty() && outgoing_.empty(); }

  // Requests. An unknown group answers not_leader.
  ProposeResult propose(GroupId group, std::shared_ptr<const std::string> data);
  ProposeResult propose_configuration(GroupId group, const Configuration& configuration);
  // Answered by StateMachine::on_read_ready(context), unless refused here.
  ReadOutcome read_index(GroupId group, std::uint64_t context);
  TransferOutcome transfer(GroupId group, MemberId to);
  // As in Raft.
  void hold_commits(GroupId group);
  void release_commits(GroupId group);

  // A snapshot streamed from the leader. begin_restore asks whether it is of use and, if so, holds
  // off appends until the store has durably installed it (restore_snapshot) or failed to
  // (cancel_restore). Installing replaces the group's whole log; the host resets its machine before
  // restore_snapshot, which makes meta.index applied. False: drop the stream.
  bool begin_restore(GroupId group, const SnapshotMeta& meta);
  void restore_snapshot(GroupId group, const SnapshotMeta& meta);
  void cancel_restore(GroupId group);
  // For a host that has ignored the entries above `index`: they are applied again. Not in a turn.
  void replay_after(GroupId group, Index index);

  MemberId self(GroupId group) const;                         // nobody: no such group here
  Status status(GroupId group) const;                         // REQUIRES: contains(group)
  std::vector<MemberProgress> progress(GroupId group) const;  // empty: not its leader
  HeartbeatRounds heartbeat_rounds(GroupId group) const;      // REQUIRES: contains(group)
  bool is_transferring(GroupId group) const;

 private:
  struct Group;
  // Messages that wait for one write, and whom to tell of it.
  struct PendingWrite {
    std::uint64_t number = 0;
    std::uint32_t since = 0;                                   // as ticks_
    std::uint64_t bytes = 0;                                   // of its entries
    std::vector<std::pair<GroupId, std::uint64_t>> persisted;  // group, its Ready's number
    std::vector<Message> messages;
  };
  struct Outgoing {
    std::vector<Message> urgent;
    std::vector<Message> bulk;
  };

  Group* find(GroupId group) const;
  Raft* touch(GroupId group);  // marks it dirty; null: unknown
  void insert(GroupId group, std::unique_ptr<Raft> raft);
  void collect(Group& group, std::pair<GroupId, Ready>& made, std::vector<GroupWrite>& writes,
               PendingWrite& pending);
  void queue_message(Message message);
  void send_all();
  void deliver(GroupId id, Ready& ready);

  LogStore& log_store_;
  Transport& transport_;
  StateMachine& machine_;
  std::map<GroupId, std::unique_ptr<Group>> groups_;
  std::set<GroupId> dirty_;  // ordered: a run can be replayed
  std::map<std::uint32_t, Outgoing> outgoing_;
  std::deque<PendingWrite> pending_writes_;
  std::optional<std::uint64_t> replay_bytes_per_tick_;
  std::uint64_t last_write_ = 0;
  std::uint32_t ticks_ = 0;           // wraps
  std::uint64_t unsynced_bytes_ = 0;  // of pending_writes_
};

}  // namespace warren::raft
