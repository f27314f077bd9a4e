// LaneGroups: implements Groups on the node's lanes, for one reactor. It dispatches each call to a
// lane, and each notification to a key. Lives on that reactor.
#pragma once

#include <atomic>
#include <boost/container/flat_set.hpp>
#include <map>
#include <set>
#include <utility>
#include <vector>

#include "broker/cluster/lane/lanes.h"
#include "broker/service/backend/decided_waits.h"
#include "broker/service/backend/groups.h"
#include "broker/service/backend/reply_sender.h"
#include "broker/service/transactions/commit_coordinator.h"

namespace warren::service {

class LaneGroups final : public Groups {
 public:
  // What all reactors of a node share. It outlives them.
  struct Shared {
    cluster::Lanes& lanes;
    peers::Wire& wire;
    cluster::NodeStatus& node_status;
    ReplySender::Carry carry_replies;
    std::uint64_t keys_before = 0;  // each reactor skips this many keys
    Milliseconds publish_timeout{0};
    std::atomic<std::uint64_t> last_consumer{0};
  };

  LaneGroups(std::size_t index, Shared& node);

  std::uint64_t open(GroupSink* sink) override;
  void close(std::uint64_t key, Done<void> done) override;
  void submit(GroupId group, std::vector<queue::ClientCommand> commands) override;
  void submit_whole(GroupId group, std::vector<queue::ClientCommand> commands) override;
  void commit(GroupCommands commands, OnCommit done, const CommitOptions& options) override;
  bool writable(GroupId group) const override;
  void when_writable(GroupId group, std::function<void()> resume) override;
  void when_all_decided(GroupId group, std::function<void()> done) override;
  void when_responsive_nodes_decided(GroupId group, std::function<void()> done) override;
  void grant(GroupId group, queue_group::Credit credit) override;
  void find_leader(GroupId group, const std::function<void(NodeId)>& done) override;
  void reply(peers::DirectReply reply, std::function<void(bool taken)> done) override;

  // This node's part of when_all_decided(): waits for everything submitted to its lane so far.
  void when_decided(GroupId group, std::function<void()> done);
  void on_notifications(std::size_t lane, std::size_t taken,
                        queue_group::Notifications notifications);
  peers::ReplyStatus on_reply(const peers::DirectReply& reply);
  void on_incarnation_ended();
  CommitCoordinator& commits() { return commits_; }

  // --- For MovingGroups.
  void ask_any(GroupId group, queue_group::AnyQuery query, Done<queue_group::Answer> done) override;
  void note_group(std::uint64_t key, GroupId group);  // close() must visit it
  GroupSink* sink_of(std::uint64_t key) const;
  bool is_open(std::uint64_t key) const { return keys_.contains(key); }
  // The key's sink is not called any more, but close() is yet to come.
  void detach(std::uint64_t key) {
    if (is_open(key)) keys_.at(key).sink = nullptr;
  }

 private:
  struct Open {
    GroupSink* sink = nullptr;
    // groups where it may hold messages or have queries
    boost::container::flat_set<GroupId> groups;
  };
  struct Closing {
    std::size_t groups = 0;  // that have not answered
    Done<void> done;
    Result<void> result{};
  };

  runtime::Scheduler& reactor() const { return node_.lanes.at(index_).reactor(); }
  template <typename Use>
  void with_sessions(GroupId group, Use use);
  void send(cluster::GroupCommands commands);
  queue_group::Ticket ticket_for(Done<queue_group::Answer> done, std::uint64_t key);
  void on_closed(std::uint64_t key, const Result<queue_group::Answer>& answer);
  std::vector<NodeId> live_nodes(Milliseconds patience) const;
  void ask_decided(NodeId node, GroupId group, Milliseconds time_limit,
                   std::function<void(bool)> done);
  void tell(queue_group::Notification& item);

  const std::size_t index_;  // of the reactor; also the key of queries that no close cancels
  Shared& node_;
  std::uint64_t last_key_;
  std::map<std::uint64_t, Open> keys_;
  std::map<std::uint64_t, Closing> closing_;
  std::uint64_t last_ticket_ = 0;
  std::map<std::pair<std::uint64_t, std::uint64_t>, Done<queue_group::Answer>> asked_;  // by ticket
  std::set<GroupId> full_;
  std::vector<std::size_t> in_transit_;                            // bytes, by lane
  std::map<GroupId, std::vector<std::function<void()>>> writers_;  // waiting for room
  ReplySender replies_;
  DecidedWaits decided_waits_, responsive_waits_;
  CommitCoordinator commits_{*this, reactor(), node_.publish_timeout};
};

}  // namespace warren::service
