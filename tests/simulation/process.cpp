#include "tests/simulation/process.h"

#include <fmt/format.h>
#include <utility>

#include "broker/archive/archiver.h"
#include "broker/cluster/lane/needed_entries.h"
#include "broker/cluster/membership/registration.h"
#include "tests/simulation/cluster.h"

namespace warren::simulation {

class Process::Sink final : public service::GroupSink {
 public:
  Sink(Process& process, service::Groups& groups, bool watches_life)
      : key(groups.open(this)),
        process_(process),
        users_(*process.cluster_.users),
        watches_life_(watches_life) {}

  void on_outcomes(std::span<const queue::CommandOutcome> outcomes) override {
    for (const queue::CommandOutcome& one : outcomes)
      users_.on_outcome(key, one.origin.tag, one.outcome);
  }
  void on_deliveries(std::vector<queue::Delivery> deliveries) override {
    for (queue::Delivery& delivery : deliveries) {
      const GroupId group = delivery.offset
                                ? delivery.group
                                : process_.cluster_.last_handouts.at(delivery.queue).group;
      process_.cluster_.checkers.on_delivery(group, delivery);
      process_.groups(key).grant(group, queue_group::Taken{delivery.consumer, 1});
      users_.on_delivery(key, group, std::move(delivery));
    }
  }
  void on_consumer_cancelled(ConsumerNumber) override { users_.on_consumer_cancelled(key); }
  void on_holdings_refused(QueueId queue, std::span<const queue::Held> refused) override {
    ++process_.cluster_.world.tally["claim refused"];
    users_.on_refused(key, queue, refused);
  }
  void on_incarnation_lost() override {
    if (watches_life_) process_.on_incarnation_ended();
  }

  const std::uint64_t key;

 private:
  Process& process_;
  Users& users_;
  const bool watches_life_;
};

Process::Process(Cluster& cluster, NodeId node, Machine& machine)
    : cluster_(cluster),
      machine_(machine),
      watcher_(cluster, *this),
      wire_(cluster, node),
      backend_(config(node), places(node), wire_, standing_, *this),
      guard_(DiskId(machine.member.disk), {backend_.lanes(), wire_, standing_, machine.history}) {
  machine.history.begin_run(cluster.processes_started);
  using Context = service::ReactorContext;
  // NOLINTNEXTLINE(modernize-make-shared): it cannot pass designated initializers
  const std::shared_ptr<Context::Common> common(new Context::Common{
      .settings = {}, .auth_chain = auth_chain_, .memory = memory_, .converter_thread = nullptr});
  for (std::size_t i = 0; i < reactors_.size(); ++i) {
    converters_.emplace_back(reactors_[i], reactors_[i], memory_);
    client_groups_.emplace_back(service::PullPorts{reactors_[i], backend_.groups(i),
                                                   backend_.definitions(i), backend_.log(i),
                                                   converters_.back(), *memory_});
    contexts_.push_back(std::make_shared<Context>(
        Context::Ports{reactors_[i], client_groups_.back(), backend_.definitions(i)}, common));
  }
  if (cluster.open_bucket) make_archiver();
  open();
  backend_.load([this](std::size_t lane) { return machine_.stores[lane].stored(); },
                [this](const Result<void>& loaded) {
                  if (!loaded)
                    return cluster_.world.violation("snapshot unreadable: " + loaded.error().text);
                  watcher_.on_loaded();
                  guard_.start();
                  backend_.start([this](const Error& why) {
                    cluster_.world.violation("refused: " + why.text);
                  });
                  if (archiver_) archiver_->start();
                });
}

void Process::make_archiver() {
  const SimBucket::Sender sender{node(), machine_.clock, alive_};
  service::Definitions& of_catalog = definitions(lanes().index_of(catalog_group_id));
  archiver_ = std::make_unique<archive::Archiver>(
      cluster_.archive_config,
      archive::Surroundings{
          lanes(), wire_, standing_, DiskId(machine_.member.disk), machine_.history,
          [this, sender](const std::string&) { return cluster_.open_bucket(sender); },
          std::bind_front(&service::Definitions::define, &of_catalog)});
}

// The members' destructors may still use a store, but nothing completes for a crashed process.
Process::~Process() {
  for (SimStore& store : machine_.stores) {
    store.later = [](const std::function<void()>&) {};
    store.written = [](std::uint64_t) {};
  }
}

std::vector<cluster::Lanes::Place> Process::places(NodeId node) {
  standing_.self = node;
  std::vector<cluster::Lanes::Place> all;
  for (SimStore& store : machine_.stores) {
    const std::size_t lane = all.size();
    SimReactor& reactor = reactors_.emplace_back(cluster_.world, machine_.clock,
                                                 [this, lane] { watcher_.after_turn(lane); });
    store.later = [this, lane, &reactor](const std::function<void()>& what) {
      reactor.post_after(std::chrono::microseconds(cluster_.world.draw(50, 2000)),
                         [this, lane, what] {
                           what();
                           lanes().at(lane).wake();
                         });
    };
    store.written = [this, lane, &reactor](std::uint64_t number) {
      reactor.post(
          [this, lane, number] { lanes().at(lane).wake().groups().driver().on_written(number); });
    };
    // A real node would repair the entry, but no simulated fault may remove one.
    store.on_absent = [this, lane, node](raft::GroupId group, raft::Index index) {
      const GroupId id(group.value);
      const queue_group::QueueReplica* replica = lanes().at(lane).queues().find(id);
      if (replica != nullptr && replica->leads() && replica->names(EntryIndex(index.value)) &&
          index > cluster::may_lack_through(lanes().at(lane), id))
        cluster_.world.violation(
            fmt::format("node {} group {}: entry {} is lost", node, id, index.value));
    };
    all.push_back({&reactor, &store});
  }
  return all;
}

// Timeouts differ between nodes and between runs, as in production.
service::BackendConfig Process::config(NodeId node) {
  service::BackendConfig config = cluster_.config;
  config.member.self = {fmt::format("node{}", node), std::to_string(node.value)};
  config.member.disk = DiskId(machine_.member.disk);
  config.member.description.zone = machine_.zone;
  for (std::uint32_t other = cluster_.size(); other > 0; --other)
    config.member.seeds.push_back(std::to_string(other));
  config.member.process = ++cluster_.processes_started;
  config.keys_before = config.member.process << 16;  // the checkers tell publishers by their keys
  config.keys_before /= machine_.stores.size();
  config.belonging.member = machine_.member;
  proto::ProbeReply self;
  *self.mutable_self() = cluster::register_request(config.member, {}).node();
  self.set_level(catalog::newest_level.value);
  wire_.answers().on<peers::Probe>([self](const auto&, const auto& respond) { respond(self); });
  for (const SimStore& store : machine_.stores)
    for (const auto& [group, disk] : store.visible())
      config.lanes.may_lack_replicas |= disk.abstain;
  config.lanes.awaiting = std::make_shared<cluster::AwaitingLanes>(0);
  config.lanes.groups.raft.seed = cluster_.world.draw(1, 1u << 30);
  config.lanes.groups.boot_id = fmt::format("{}-{}", node, machine_.clock.boots);
  config.lanes.groups.observe = std::bind_front(&Watcher::on_entry, &watcher_);
  config.lanes.groups.failures = machine_.failures;
  config.lanes.leader.observer = &watcher_;
  return config;
}

std::uint64_t Process::open() {
  const bool first = sinks_.empty();
  auto sink = std::make_unique<Sink>(*this, groups(first ? 0 : cluster_.world.draw(0, 1)), first);
  const std::uint64_t key = sink->key;
  sinks_[key] = std::move(sink);
  return key;
}

void Process::close(std::uint64_t key) {
  groups(key).close(key, [this, key](const Result<void>&) { sinks_.erase(key); });
}

void Process::on_incarnation_ended() {
  cluster_.world.note(fmt::format("node {} lost its incarnation", node()));
  ++cluster_.world.tally["incarnation lost"];
  cluster_.users->on_node_lost(node());
  for (auto at = std::next(sinks_.begin()); at != sinks_.end(); ++at)
    close(at->first);
}

const queue_group::QueueState* Process::state(GroupId group) {
  queue_group::QueueReplica* replica = lanes().of(group).queues().find(group);
  return replica == nullptr ? nullptr : &replica->state();
}

}  // namespace warren::simulation
