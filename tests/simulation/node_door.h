// NodeDoor: what production code that lives in a node's front end wants of it, over a simulated
// node: one channel, its commands and its readings. What the node does not survive is told to have
// failed, as the node would.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <vector>

#include "broker/service/door.h"
#include "tests/simulation/cluster.h"

namespace warren::simulation {

class NodeDoor : public cluster::Door {
 public:
  NodeDoor(Process& process, std::uint64_t channel) : process_(process), channel_(channel) {}

  // False: it is nobody's of this door.
  bool on_outcome(const queue::CommandOutcome& outcome);
  // The node's incarnation has ended.
  void on_lost();

  // Door
  NodeId self() const override { return NodeId(); }
  std::shared_ptr<const catalog::Snapshot> catalog() const override;
  bool may_route() const override { return true; }
  void when_routable(std::function<void()>) override {}
  std::uint64_t open_channel(cluster::ChannelSink* sink) override;
  void close_channel(std::uint64_t, std::function<void()>) override { sink_ = nullptr; }
  void submit(GroupId group, std::vector<queue::ClientCommand> commands) override;
  bool writable(GroupId) const override { return true; }
  void when_writable(GroupId, std::function<void()>) override {}
  void fetch(GroupId group, MessageId part,
             std::function<void(Result<std::optional<Bytes>>)> done) override;
  void browse(GroupId group, QueueId queue, Ordinal from,
              std::function<void(Result<queue::BrowsedPage>)> done) override;
  // Nobody's business here; whoever publishes in the simulation has no catalog to lag behind.
  void submit_whole(GroupId, std::vector<queue::ClientCommand>) override {}
  void consume(GroupId, queue::Consumer, std::function<void(Result<ConsumerNumber>)>) override {}
  void cancel(GroupId, ConsumerNumber, std::function<void()>) override {}
  void taken(GroupId, ConsumerNumber, std::uint64_t) override {}
  void set_prefetch(GroupId, ConsumerNumber, std::uint32_t) override {}
  void give_back(GroupId, queue::Unseen, std::function<void()>) override {}
  void acknowledge(GroupId, ConsumerNumber, std::vector<Ordinal>, bool) override {}
  void get(GroupId, queue::GetRequest, std::function<void(Result<queue::GetReply>)>) override {}
  void counts(GroupId, QueueId, std::function<void(Result<queue::QueueCounts>)>) override {}
  void when_all_decided(GroupId, std::function<void()> done) override { soon(std::move(done)); }
  void reply(cluster::DirectReply, std::function<void(bool)>) override {}
  void define(catalog::Command, std::function<void(Result<catalog::Outcome>)>) override {}
  void delete_queue(QueueId, bool, bool, std::function<void(Result<std::uint64_t>)>) override {}

 protected:
  // In a later turn.
  void tell(const queue::CommandOutcome& outcome);

 private:
  template <typename T>
  using Done = std::function<void(Result<T>)>;
  // Whoever reads is answered once: in a later turn, or when the node is lost.
  template <typename T>
  Done<T> once(Done<T> done);
  void soon(std::function<void()> what);

  Process& process_;
  const std::uint64_t channel_;
  cluster::ChannelSink* sink_ = nullptr;
  std::multiset<std::uint64_t> undecided_;                  // tags, one a command
  std::map<std::uint64_t, std::function<void()>> reading_;  // what tells each that it failed
  std::uint64_t last_reading_ = 0;
  std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

}  // namespace warren::simulation
