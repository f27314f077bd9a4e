// Cluster: the simulated nodes, each a Process over disks that outlive it. Streams between nodes
// keep their order and break.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <vector>

#include "broker/archive/config.h"
#include "tests/simulation/archive/committed_logs.h"
#include "tests/simulation/archive/sim_bucket.h"
#include "tests/simulation/catch_up/catch_up_checker.h"
#include "tests/simulation/checkers/contents_cache.h"
#include "tests/simulation/checkers/member_checker.h"
#include "tests/simulation/process.h"

namespace warren::simulation {

class MoveChecker;

// Who uses a node's front end: the workload. Calls come for channels that are open there.
class Users {
 public:
  virtual ~Users() = default;
  virtual void on_outcome(std::uint64_t channel, std::uint64_t tag, queue::Outcome outcome) = 0;
  virtual void on_delivery(std::uint64_t channel, GroupId group, queue::Delivery delivery) = 0;
  virtual void on_consumer_cancelled(std::uint64_t channel) = 0;
  virtual void on_question(const Key& key) = 0;  // what becomes of that prepared message?
  virtual void on_refused(std::uint64_t channel, QueueId queue,
                          std::span<const queue::Held> held) = 0;
  // The node's incarnation ended: all its channels are gone.
  virtual void on_node_lost(NodeId node) = 0;
};

class Cluster {
 public:
  Cluster(World& world, std::uint32_t nodes, std::uint32_t groups);
  ~Cluster();

  void start(NodeId node);
  void crash(NodeId node);  // tears the write that is not synced, if there is one
  // In so many microseconds, if faults are still on for that node; it restarts `down_us` later.
  void crash_soon(NodeId node, std::uint64_t us, std::uint64_t down_us);
  Machine& machine(NodeId node) { return machines_.at(node); }
  // It starts no more, but with an empty disk. That may be the next new node's too.
  void retire(NodeId node);
  void start_empty(raft::MemberId member);
  // REQUIRES: it is down. Its boot time begins anew; its wall clock is wrong by that from now on.
  void reboot(NodeId node, std::int64_t wrong_ms);
  bool up(NodeId node) const { return processes_.contains(node); }
  BootTime down_since(NodeId node) const {
    return machines_.contains(node) ? machines_.at(node).down_since : world.now();
  }
  Process* process(NodeId node);
  std::uint32_t size() const { return static_cast<std::uint32_t>(machines_.size()); }
  std::vector<NodeId> serving() const;
  Process* leader_of(GroupId group);
  void hand_over(GroupId group);  // to any other voter, if the group has a leader

  // Breaks the streams between two nodes, in both directions, without anybody's crash.
  void reset_streams(NodeId a, NodeId b);
  // A firewall between the nodes rejects what `from` sends, and drops what `to` sends. Only `from`
  // sees its streams end at once.
  void reject(NodeId from, NodeId to);
  // Ends any cut between two nodes.
  void reconnect(NodeId a, NodeId b);
  // Its disk takes long.
  void stall(NodeId node, Milliseconds period) { stalled_[node] = world.now() + period; }
  // Nothing becomes durable there meanwhile.
  void stand_still(NodeId node, Milliseconds period) { still_[node] = world.now() + period; }
  // What `from` sends to `to` on a stream during that time arrives at its end.
  void delay_stream(NodeId from, NodeId to, Milliseconds period);
  // Its next votes are each followed by a crash and a quick restart.
  void doubt(NodeId node, Milliseconds period) { doubted_[node] = world.now() + period; }
  // A client's live connection to some node, the same one while it lives. Null: nobody serves.
  Process* connect(std::uint64_t& channel, NodeId& node);
  // In order, until the stream breaks. `generation` of the pair is checked at both ends.
  void stream(NodeId from, NodeId to, std::function<void(Process&)> deliver);
  // A node reports the loss of its stream to a peer's leaders before it opens the next one, so its
  // sessions get nothing in between.
  bool hears_leaders(NodeId node, NodeId peer) {
    return streams_have_gaps || unreported_losses_[{node, peer}] == 0;
  }

  // After bind-ok no reactor of a living node routes without the binding.
  void on_bound(CatalogIndex index, std::shared_ptr<const catalog::Snapshot> known);
  void check_routing(Process& process);

  World& world;
  Checkers checkers;
  MemberChecker members{world};
  CatchUpChecker catch_up{*this};
  ContentsCache contents;
  Users* users = nullptr;
  MoveChecker* moves = nullptr;   // set in a run that moves queues
  service::BackendConfig config;  // of every node
  // If set, each process has an archiver.
  std::function<Result<std::shared_ptr<bucket::Bucket>>(SimBucket::Sender)> open_bucket;
  archive::Config archive_config;
  std::optional<CommittedLogs> committed_logs;  // set in a run with an archive
  struct Handout {
    GroupId group;
    CheckoutId checkout;
  };
  std::map<QueueId, Handout> last_handouts;
  // The newest term in which a leader has answered each session's attach.
  std::map<std::pair<GroupId, SessionId>, raft::Term> attached_terms;
  std::set<std::pair<QueueId, queue::DeadLetterNumber>> letters_given;
  // When a node last reported it as refusing, or as silent for most of the grace period.
  std::map<NodeId, BootTime> long_unheard_at;
  std::uint64_t processes_started = 0, channels_opened = 0;
  std::map<NodeId, proto::ProbeReply> claimants;  // empty disks that ask for a member's name
  std::uint32_t groups;
  std::uint64_t stream_loss_per_mille = 1;  // while World::faulty
  // Whether later messages of a stream still arrive after a lost one, which gRPC never allows.
  bool streams_have_gaps = true;
  bool checks_entries = true;
  bool has_released_nodes = false;  // see SimWire::catches_up_as_released()
  // If set, it sees each Raft message that is sent, and returns true to take it off the network.
  std::function<bool(const raft::Message&)> intercept;
  // If set, it sees each replica of a queue group after that has applied entries.
  std::function<void(const queue_group::QueueState&)> on_applied;
  // If set, it sees each process after a turn of one of its reactors.
  std::function<void(Process&)> after_turn;
  // Nodes that crash at a certain point although World::faulty is off.
  struct Victims {
    NodeId after_install;  // after about half of the snapshots that it installs
    NodeId within_write;   // once, within one of its next writes
    NodeId stalled_disk;   // does not crash, but stand_still() applies to it
  } victims;

 private:
  struct Link {
    std::uint64_t generation = 0;
    BootTime last{};
    bool broken = false;  // something was lost: it must be reset
  };
  void configure();
  void make_machine(raft::MemberId member);
  void make_store(NodeId node);
  void maybe_crash_within_write(NodeId node);
  void open_log(NodeId node);
  Link& link(NodeId a, NodeId b) { return links_[a < b ? std::pair(a, b) : std::pair(b, a)]; }

  std::map<NodeId, Machine> machines_;
  std::map<NodeId, std::unique_ptr<Process>> processes_;
  std::map<std::pair<NodeId, NodeId>, Link> links_;
  std::map<std::pair<NodeId, NodeId>, BootTime> in_order_;
  std::map<std::pair<NodeId, NodeId>, std::uint32_t> unreported_losses_;  // by node and peer
  std::map<NodeId, BootTime> doubted_, stalled_, still_;                  // until then
  CatalogIndex bound_;                               // of the newest binding that was confirmed
  std::shared_ptr<const catalog::Snapshot> binder_;  // its node's catalog then
  std::shared_ptr<const catalog::Snapshot> newest_;  // the newest catalog of any node then
};

}  // namespace warren::simulation
