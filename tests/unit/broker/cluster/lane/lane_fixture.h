// One lane of node 1 over an in-memory store, with a recording wire and event sink.
#pragma once

#include <gtest/gtest.h>

#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "broker/cluster/lane/lanes.h"
#include "tests/support/catalog_fixture.h"
#include "tests/support/manual_reactor.h"
#include "tests/support/memory_log_store.h"

namespace warren::cluster {

class MemoryGroupStore final : public raft_group::GroupStore {
 public:
  raft::LogStore& log() override { return log_; }
  void create(raft::GroupId group, raft::MemberId self, bool abstain) override {
    created.push_back({group, self, abstain});
  }
  void remove(raft::GroupId group) override { removed.push_back(group); }
  void set_abstain(raft::GroupId) override {}
  void clear_abstain(raft::GroupId) override {}
  void keep_time(raft::GroupId group, const raft_group::KeptTime& time) override {
    times[group] = time;
  }
  std::optional<raft_group::KeptTime> kept_time(raft::GroupId group) const override {
    const auto time = times.find(group);
    return time == times.end() ? std::nullopt : std::optional(time->second);
  }
  void compact(raft::GroupId, raft::Index) override {}
  raft::Index first(raft::GroupId) const override { return raft::Index(1); }
  void delete_entries(raft::GroupId, const std::vector<raft_group::EntryRange>&) override {}
  void read_entries(raft::GroupId group, std::vector<raft::Index> indexes,
                    raft_group::EntryReader done) override {
    reads.push_back([this, group, indexes = std::move(indexes), done = std::move(done)] {
      std::vector<storage::ReadEntry> read;
      for (raft::Index index : indexes)
        read.push_back({index, log_.entries(group, index, index, UINT64_MAX).at(0)});
      done(std::move(read))();
    });
  }
  void write_snapshot(raft::GroupId, const raft::SnapshotMeta&, std::vector<raft_group::StatePart>,
                      std::function<void()>) override {}
  Result<void> load_snapshot(
      raft::GroupId,
      const std::function<Result<void>(const std::string&, const std::string&)>&) override {
    return {};
  }
  std::optional<raft_group::StagedEntries> staged(raft::GroupId group) const override {
    return staging != nullptr ? staging->staged(group) : std::nullopt;
  }
  void discard_staged(raft::GroupId group) override { staging->discard_staged(group); }
  test::MemoryLogStore& memory() { return log_; }

  struct Created {
    raft::GroupId group;
    raft::MemberId self;
    bool abstain = false;
  };
  std::vector<Created> created;
  std::vector<raft::GroupId> removed;
  std::vector<std::function<void()>> reads;  // not answered yet
  std::map<raft::GroupId, raft_group::KeptTime> times;
  raft_group::GroupStore* staging = nullptr;  // has the staged entries

 private:
  test::MemoryLogStore log_;
};

struct RecordingWorld final : peers::Wire, EventSink {
  explicit RecordingWorld(runtime::Scheduler& on) : scheduler(on) {}

  void set_peers(const std::vector<peers::PeerAddress>&) override {}
  void send(NodeId node, const std::vector<raft::Message>& urgent,
            const std::vector<raft::Message>& bulk) override {
    for (const auto* half : {&urgent, &bulk})
      raft[node].insert(raft[node].end(), half->begin(), half->end());
  }
  void send(NodeId node, const session::ToHosts& messages) override {
    to_hosts[node].insert(to_hosts[node].end(), messages.begin(), messages.end());
  }
  void send(NodeId, const session::ToClients&) override {}
  void send_snapshot(peers::SnapshotJob) override {}
  std::vector<NodeId> reachable_nodes() const override { return {up.begin(), up.end()}; }
  std::vector<raft::UnheardNode> unheard_nodes() const override { return {}; }
  bool reaches_leaders(NodeId node) const override { return up.contains(node); }
  std::optional<BootTime> refused_for(NodeId) const override { return std::nullopt; }
  void call(const peers::Where&, std::string_view, std::string, Milliseconds,
            peers::Replied) override {}

  runtime::Scheduler& reactor() override { return scheduler; }
  void on_notifications(std::size_t, std::size_t,
                        queue_group::Notifications notifications) override {
    for (const queue_group::Notification& item : notifications.items)
      if (const auto* told = std::get_if<queue_group::notification::Outcomes>(&item.what))
        outcomes.insert(outcomes.end(), told->outcomes.begin(), told->outcomes.end());
      else if (const auto* some = std::get_if<queue_group::notification::Delivered>(&item.what))
        delivered += some->deliveries.size();
  }
  void on_event(GroupId, queue_group::Event) override {}
  void on_catalog(std::shared_ptr<const catalog::Snapshot>) override {}
  void on_routable() override {}
  void on_incarnation_ended() override {}

  runtime::Scheduler& scheduler;
  std::set<NodeId> up;
  std::map<NodeId, std::vector<raft::Message>> raft;
  std::map<NodeId, session::ToHosts> to_hosts;
  std::vector<queue::CommandOutcome> outcomes;
  int sessions_ended = 0;
  std::size_t delivered = 0;
};

class LaneTest : public ::testing::Test {
 protected:
  explicit LaneTest(std::uint32_t nodes = 3) : fixture(nodes) {
    node_status.self = config.self = NodeId(1);
    config.disk = DiskId(1);
  }

  void make_lanes() {
    const Lanes::Place place{&reactor, &store};
    const Lanes::Events events{[](const auto&) {}, [] {},
                               [this](SessionId) { ++world.sessions_ended; }};
    lanes = std::make_unique<Lanes>(config, std::span(&place, 1), world, node_status, events);
    lanes->at(0).start();
  }
  // Also runs the turns that result.
  template <typename What>
  void with_lane(What what) {
    if (!lanes) {
      make_lanes();
      lanes->add_sink(world);
    }
    what(lanes->at(0).wake());
    reactor.run();
  }
  void begin() {
    tell_catalog();
    with_lane([&](Lane& l) { l.begin_incarnation({NodeId(1), fixture.incarnation()}); });
  }
  void tell_catalog(const catalog::Effects& effects = {}) {
    with_lane([&](Lane& l) { l.set_catalog(fixture.snapshot(), effects); });
  }
  Incarnation join(std::uint32_t node) {
    return fixture
        .run(catalog::RegisterNode{"node" + std::to_string(node), NodeId(node), DiskId(node), ""})
        .incarnation;
  }
  void publish(GroupId group, QueueId queue) {
    with_lane([&](Lane& l) {
      queue::Publish p;
      p.queues.push_back(queue);
      l.sessions().take({group, {p}});
    });
  }

  queue_group::CatalogFixture fixture;
  LaneConfig config;
  MemoryGroupStore store;
  test::ManualReactor reactor;
  RecordingWorld world{reactor};
  NodeStatus node_status;
  std::unique_ptr<Lanes> lanes;
};

}  // namespace warren::cluster
