// LaneGroups: Groups over the node's lanes, for one reactor. It decides which lane gets each call,
// and which key hears each piece of news. On that reactor.
#pragma once

#include <atomic>
#include <boost/container/flat_set.hpp>
#include <map>
#include <set>
#include <utility>
#include <vector>

#include "broker/cluster/lanes.h"
#include "broker/service/groups.h"
#include "broker/service/reply_sender.h"

namespace warren::service {

class LaneGroups final : public Groups {
 public:
  // What all reactors of a node share. It outlives them.
  struct Shared {
    cluster::Lanes& lanes;
    peers::Wire& wire;
    cluster::Standing& standing;
    ReplySender::Carry carry_replies;
    std::uint64_t keys_before = 0;  // each reactor passes over so many
    std::atomic<std::uint64_t> last_consumer{0};
  };

  LaneGroups(std::size_t index, Shared& node);

  std::uint64_t open(GroupSink* sink) override;
  void close(std::uint64_t key, std::function<void()> done) override;
  void submit(GroupId group, std::vector<queue::ClientCommand> commands) override;
  void submit_whole(GroupId group, std::vector<queue::ClientCommand> commands) override;
  bool writable(GroupId group) const override;
  void when_writable(GroupId group, std::function<void()> resume) override;
  void when_all_decided(GroupId group, std::function<void()> done) override;
  void grant(GroupId group, queue_group::Credit credit) override;
  void reply(peers::DirectReply reply, std::function<void(bool taken)> done) override;

  // This node's part of when_all_decided(): what its lane has been given until now.
  void when_decided(GroupId group, std::function<void()> done);
  void on_news(std::size_t lane, std::size_t taken, queue_group::GroupNews news);
  bool on_reply(const peers::DirectReply& reply);
  void on_life_lost();

 private:
  struct Open {
    GroupSink* sink = nullptr;
    boost::container::flat_set<GroupId> groups;  // where it may hold or have asked something
  };

  void ask_any(GroupId group, queue_group::Question question,
               Done<queue_group::Answer> done) override;
  runtime::Scheduler& reactor() const { return node_.lanes.at(index_).reactor(); }
  template <typename Use>
  void with_sessions(GroupId group, Use use);
  void send(cluster::GroupCommands commands);
  queue_group::Ticket ticket_for(Done<queue_group::Answer> done, std::uint64_t key);
  void note_group(std::uint64_t key, GroupId group);
  GroupSink* sink_of(std::uint64_t key) const;
  void tell(queue_group::News& item);

  const std::size_t index_;  // of the reactor; also the key of questions that no close cancels
  Shared& node_;
  std::uint64_t last_key_;
  std::map<std::uint64_t, Open> keys_;
  std::uint64_t last_ticket_ = 0;
  std::map<std::pair<std::uint64_t, std::uint64_t>, Done<queue_group::Answer>> asked_;  // by ticket
  std::set<GroupId> full_;
  std::vector<std::size_t> in_transit_;                            // octets, by lane
  std::map<GroupId, std::vector<std::function<void()>>> writers_;  // that wait
  ReplySender replies_;
};

}  // namespace warren::service
