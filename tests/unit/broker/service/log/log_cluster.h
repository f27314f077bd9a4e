// Four nodes with one lane each on one ManualReactor. Nodes 1 to 3 have the replicas of the only
// queue group. Messages, syncs and reads take no time unless a test holds them back.
#pragma once

#include <gtest/gtest.h>

#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "broker/catalog/level_4_features.h"
#include "broker/log/batch_header.h"
#include "broker/service/backend/lane_replicas.h"
#include "broker/service/log/replica_log.h"
#include "tests/support/catalog_fixture.h"
#include "tests/support/manual_reactor.h"
#include "tests/support/memory_log_store.h"

namespace warren::service::log_cluster {

constexpr GroupId only_group{1};

// It keeps every entry. Damage is treated as by DiskGroupStore when no repair succeeds.
class Disk final : public raft_group::GroupStore {
 public:
  explicit Disk(runtime::Scheduler& reactor) : reactor_(reactor) {}

  raft::LogStore& log() override { return memory; }
  void create(raft::GroupId, raft::MemberId, bool) override {}
  void remove(raft::GroupId) override {}
  void set_abstain(raft::GroupId) override {}
  void clear_abstain(raft::GroupId) override {}
  void keep_time(raft::GroupId, const raft_group::KeptTime&) override {}
  std::optional<raft_group::KeptTime> kept_time(raft::GroupId) const override { return {}; }
  void compact(raft::GroupId, raft::Index) override {}
  raft::Index first(raft::GroupId) const override { return raft::Index(1); }
  void delete_entries(raft::GroupId, const std::vector<raft_group::EntryRange>&) override {}
  void read_entries(raft::GroupId group, std::vector<raft::Index> indexes,
                    raft_group::EntryReader reader) override {
    entries_read += indexes.size();
    runtime::Task job = [this, group, indexes = std::move(indexes), reader = std::move(reader)] {
      std::vector<storage::ReadEntry> reads;
      for (const raft::Index index : indexes) {
        storage::ReadEntry& read = reads.emplace_back();
        read.index = index;
        if (damaged.contains(EntryIndex(index.value)))
          read.error = "damaged";
        else if (!absent.contains(EntryIndex(index.value)))
          read.entry = memory.entries(group, index, index, UINT64_MAX).at(0);
      }
      is_off_reactor_ = true;
      const auto result = reader(std::move(reads));
      is_off_reactor_ = false;
      result();
    };
    if (holds_reads) return held_reads_.push_back(std::move(job));
    reactor_.post(std::move(job));
  }
  void write_snapshot(raft::GroupId, const raft::SnapshotMeta&, std::vector<StatePart> parts,
                      std::function<void()> done) override {
    for (const StatePart& part : parts)
      parts_[part.key] = part.octets;
    reactor_.post(std::move(done));
  }
  Result<void> load_snapshot(
      raft::GroupId,
      const std::function<Result<void>(const std::string&, const std::string&)>&) override {
    return {};
  }
  PartReader part_reader(raft::GroupId) override {
    return [this](const std::string& key) {
      EXPECT_TRUE(is_off_reactor_ || may_read_on_reactor)
          << "a page of the index was read on the reactor";
      ++index_pages_read;
      return has_damaged_index ? std::nullopt : parts_.at(key);
    };
  }
  void release_reads() {
    holds_reads = false;
    for (runtime::Task& job : std::exchange(held_reads_, {}))
      reactor_.post(std::move(job));
  }

  test::MemoryLogStore memory;
  std::set<EntryIndex> damaged, absent;
  bool holds_writes = false, holds_reads = false, has_damaged_index = false;
  bool may_read_on_reactor = false;  // as applying the cleaner's commands does
  std::size_t entries_read = 0, index_pages_read = 0;

 private:
  runtime::Scheduler& reactor_;
  std::map<std::string, std::optional<std::string>> parts_;
  std::vector<runtime::Task> held_reads_;
  bool is_off_reactor_ = false;
};

class Node;

struct Network {
  test::ManualReactor reactor;
  std::map<NodeId, std::unique_ptr<Node>> nodes;
  std::set<NodeId> cut_off;
  std::set<NodeId> without_appends;  // these hear heartbeats, but get no entries
  std::size_t empty_appends = 0, queries = 0, confirms = 0;

  bool connects(NodeId one, NodeId other) const {
    return one == other || (!cut_off.contains(one) && !cut_off.contains(other));
  }
};

class Node final : public peers::Wire, public cluster::EventSink {
 public:
  Node(Network& network, NodeId id, cluster::LaneConfig config)
      : disk(network.reactor), network_(network), id_(id) {
    status_.self = config.self = id;
    config.disk = DiskId(id.value);
    config.groups.raft.seed = id.value;
    const cluster::Lanes::Place place{&network.reactor, &disk};
    lanes_ = std::make_unique<cluster::Lanes>(
        config, std::span(&place, 1), *this, status_,
        cluster::Lanes::Events{[](const auto&) {}, [] {}, [](SessionId) {}, [](const auto&) {}});
    lanes_->add_sink(*this);
    cluster::answer_log_queries(*this, *lanes_);
    replicas_ = std::make_unique<LaneReplicas>(*lanes_, *this, status_);
    log = std::make_unique<ReplicaLog>(network.reactor, *replicas_, Milliseconds(5000));
    lanes_->at(0).start();
  }

  cluster::Lane& lane() const { return lanes_->at(0).wake(); }
  bool leads() const { return lanes_->at(0).groups().leads(only_group); }
  // Returns true if there was something to sync.
  bool sync() {
    if (disk.holds_writes || !disk.memory.has_unsynced()) return false;
    disk.memory.sync();
    for (const std::uint64_t number : disk.memory.take_completed())
      lane().groups().driver().on_written(number);
    return true;
  }

  void set_peers(const std::vector<peers::PeerAddress>&) override {}
  void send(NodeId node, const std::vector<raft::Message>& urgent,
            const std::vector<raft::Message>& bulk) override {
    if (!network_.connects(id_, node)) return;
    for (const raft::Message& message : bulk)
      if (message.kind == raft::MessageKind::append_request && message.entries.empty())
        ++network_.empty_appends;
    peer(node).receive(urgent);
    if (!network_.without_appends.contains(node)) peer(node).receive(bulk);
  }
  void send(NodeId node, const session::ToHosts& messages) override {
    if (network_.connects(id_, node)) peer(node).receive(id_, messages);
  }
  void send(NodeId node, const session::ToClients& messages) override {
    if (network_.connects(id_, node)) peer(node).receive(id_, messages);
  }
  void send_snapshot(peers::SnapshotJob) override {}
  std::vector<NodeId> reachable_nodes() const override {
    std::vector<NodeId> nodes;
    for (const auto& [node, unused] : network_.nodes)
      if (network_.connects(id_, node)) nodes.push_back(node);
    return nodes;
  }
  bool reaches_leaders(NodeId node) const override { return network_.connects(id_, node); }
  std::vector<raft::UnheardNode> unheard_nodes() const override { return {}; }
  std::optional<BootTime> refused_for(NodeId) const override { return std::nullopt; }

  runtime::Scheduler& reactor() override { return network_.reactor; }
  void on_notifications(std::size_t, std::size_t,
                        queue_group::Notifications notifications) override {
    for (const queue_group::Notification& item : notifications.items)
      if (const auto* told = std::get_if<queue_group::notification::Outcomes>(&item.what))
        network_.confirms += told->outcomes.size();
  }
  void on_event(GroupId, queue_group::Event) override {}
  void on_catalog(std::shared_ptr<const catalog::Snapshot> catalog) override {
    lane().set_catalog(catalog, {.unknown = true});
    log->on_catalog(std::move(catalog));
  }
  void on_routable() override {}
  void on_incarnation_ended() override {}

  Disk disk;

 private:
  // A query or its answer is lost without a trace if one of the nodes is cut off.
  void call(const peers::Where& whom, std::string_view method, std::string request, Milliseconds,
            peers::Replied done) override {
    const NodeId node = std::get<NodeId>(whom);
    ++network_.queries;
    if (!network_.connects(id_, node)) return;
    network_.nodes.at(node)->answers().answer(
        method, request, [this, node, done = std::move(done)](std::optional<std::string> reply) {
          if (network_.connects(id_, node)) done(std::move(reply));
        });
  }
  cluster::Lanes& peer(NodeId node) const { return *network_.nodes.at(node)->lanes_; }

  Network& network_;
  const NodeId id_;
  cluster::NodeStatus status_;
  std::unique_ptr<cluster::Lanes> lanes_;
  std::unique_ptr<LaneReplicas> replicas_;

 public:
  std::unique_ptr<ReplicaLog> log;
};

template <typename Value>
using Awaited = std::shared_ptr<std::optional<Result<Value>>>;

template <typename Value>
Done<Value> into(const Awaited<Value>& result) {
  return [result](Result<Value> value) {
    EXPECT_FALSE(result->has_value()) << "a call was answered twice";
    result->emplace(std::move(value));
  };
}

class LogCluster : public ::testing::Test {
 protected:
  static constexpr NodeId outsider{4};

  void start(const catalog::Arguments& arguments = {}) {
    std::map<NodeId, Incarnation> incarnations{{NodeId(1), fixture.incarnation()}};
    for (std::uint32_t n = 2; n <= 4; ++n) {
      const catalog::RegisterNode command{
          "node" + std::to_string(n), NodeId(n) == outsider ? NodeId() : NodeId(n), DiskId(n), ""};
      incarnations[NodeId(n)] = fixture.run(command).incarnation;
    }
    fixture.run(catalog::RaiseLevel{level});
    stream = declare("log", arguments);
    config.groups.raft.rest_ticks = 30;
    config.groups.raft.commit_step = 16;
    config.lead_patience = Milliseconds(0);
    for (const auto& [id, incarnation] : incarnations)
      network.nodes[id] = std::make_unique<Node>(network, id, config);
    tell_catalog();
    for (const auto& [id, incarnation] : incarnations)
      node(id).lane().begin_incarnation({id, incarnation});
    ASSERT_TRUE(wait_until([this] { return find_leader(); }));
    wait(Milliseconds(500));
  }
  QueueId declare(const std::string& name, catalog::Arguments arguments = {}) {
    arguments.push_back({"x-queue-type", "longstr", "stream"});
    const QueueId id = fixture.declare(name, false, std::move(arguments));
    tell_catalog();
    return id;
  }
  void tell_catalog() {
    for (const auto& [id, one] : network.nodes)
      one->on_catalog(fixture.snapshot());
    settle();
  }
  Node& node(NodeId id) { return *network.nodes.at(id); }
  // Also sets `follower` and `other`.
  bool find_leader() {
    for (std::uint32_t n = 1; n <= 3; ++n) {
      if (!node(NodeId(n)).leads() || network.cut_off.contains(NodeId(n))) continue;
      leader = NodeId(n);
      follower = NodeId((n % 3) + 1);
      other = NodeId(((n + 1) % 3) + 1);
      return true;
    }
    return false;
  }

  // Does everything that needs no time.
  void settle() {
    for (bool more = true; more;) {
      network.reactor.run();
      more = false;
      for (const auto& [id, one] : network.nodes)
        more |= one->sync();
    }
  }
  template <typename Condition>
  bool wait_until(Condition condition, Milliseconds limit = Milliseconds(10'000)) {
    const BootTime end = network.reactor.now() + limit;
    for (settle(); !condition(); settle()) {
      if (network.reactor.now() >= end) return false;
      network.reactor.hang(step);
    }
    return true;
  }
  void wait(Milliseconds time) {
    wait_until([] { return false; }, time);
  }
  template <typename Value>
  Result<Value> await(const Awaited<Value>& result) {
    if (wait_until([&] { return result->has_value(); })) return **result;
    ADD_FAILURE() << "a call was not answered";
    return fail(ReplyCode::not_implemented, "no answer");
  }

  void submit(NodeId through, std::vector<queue::ClientCommand> commands) {
    node(through).lane().sessions().take({only_group, std::move(commands)});
  }
  queue::Publish message(std::string_view body, std::string_view properties = {"\0\0", 2}) {
    queue::Publish publish;
    publish.origin = {1, ++published};
    publish.content = queue::own_copy({.properties = properties, .body = body});
    publish.queues.push_back(stream);
    return publish;
  }
  void await_confirms() {
    ASSERT_TRUE(wait_until([this] { return network.confirms == published; }));
  }
  void publish(queue::Publish command) {
    submit(leader, {std::move(command)});
    await_confirms();
  }
  void publish_batch(std::uint32_t records, const std::string& body, std::uint64_t timestamp_ms) {
    log::BatchHeader header;
    header.records = header.entries = records;
    header.timestamp_ms = timestamp_ms;
    const std::string native = header.encode();
    queue::Publish command = message({});
    command.content = queue::own_copy({.body = body, .native = native});
    publish(std::move(command));
  }
  // Each message has a log entry of its own. Its body is its offset, padded with spaces.
  void fill(std::size_t count, std::size_t size = 8) {
    for (std::size_t i = 0; i < count; ++i)
      publish(message(fmt::format("{:<{}}", published, size)));
  }

  Awaited<LogPage> begin_read(NodeId on, LogRead request, LogReadId* id = nullptr) {
    if (!request.stream) request.stream = stream;
    const auto result = std::make_shared<Awaited<LogPage>::element_type>();
    const LogReadId begun = node(on).log->read(request, into(result));
    EXPECT_FALSE(result->has_value()) << "a read was answered within the call";
    if (id != nullptr) *id = begun;
    return result;
  }
  Awaited<LogPage> follow(NodeId on, std::uint64_t from) {
    auto result = begin_read(on, {.from = Ordinal(from)});
    settle();
    return result;
  }
  Result<LogPage> read(NodeId on, const LogRead& request) { return await(begin_read(on, request)); }
  // Reads to the end, and returns the offsets of the rows.
  std::vector<std::uint64_t> replay(NodeId on, LogRead request = {}) {
    std::vector<std::uint64_t> offsets;
    request.waits = false;
    for (;;) {
      const auto page = read(on, request);
      EXPECT_TRUE(page) << page.error().text;
      if (!page || page->items.empty()) return offsets;
      for (const LogItem& item : page->items)
        offsets.push_back(item.row.offset.value);
      request.from = page->next;
    }
  }
  // Calls one of the functions of Log that take no LogRead.
  template <typename Value, typename Function, typename... Arguments>
  Result<Value> ask(NodeId on, Function function, Arguments... arguments) {
    const auto result = std::make_shared<std::optional<Result<Value>>>();
    std::invoke(function, *node(on).log, arguments..., into(result));
    return await(result);
  }

  queue_group::CatalogFixture fixture;
  catalog::Level level = catalog::log_engine_level;
  cluster::LaneConfig config;
  Milliseconds step{10};
  Network network;
  QueueId stream;
  NodeId leader, follower, other;
  std::uint64_t published = 0;
};

}  // namespace warren::service::log_cluster
