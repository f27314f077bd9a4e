#include "tests/simulation/cluster.h"

#include <fmt/format.h>

#include "broker/catalog/level_table.h"
#include "broker/protocols/kafka/coordinator/group_worker.h"
#include "broker/protocols/kafka/coordinator/transaction_worker.h"
#include "broker/protocols/mqtt/session/mqtt_worker.h"
#include "broker/queue_group/parts/deduplication_part.h"

namespace warren::simulation {

using namespace std::chrono_literals;

Cluster::Cluster(World& w, std::uint32_t nodes, std::uint32_t group_count)
    : world(w), checkers(w, 8), groups(group_count) {
  configure();
  for (NodeId node(1); node.value <= nodes; ++node) {
    const std::string address = std::to_string(node.value);
    config.belonging.founders.push_back({node, "node" + address, DiskId(node.value), address});
    config.belonging.addresses.push_back({node, address});
    make_machine({node.value, node.value, catalog::founding_assignment.value});
  }
}

void Cluster::make_machine(raft::MemberId member) {
  const NodeId node(member.node);
  machines_[node].member = member;
  if (member.assigned != catalog::founding_assignment.value || world.chance(200))
    machines_[node].zone = std::to_string(world.draw(1, 3));
  // Far worse than a quartz.
  machines_[node].clock.drift_ppm = static_cast<std::int64_t>(world.draw(0, 20'000)) - 10'000;
  machines_[node].clock.wrong_ms = static_cast<std::int64_t>(world.draw(0, 4'000)) - 2'000;
  for (std::uint64_t lanes = world.draw(1, 2); lanes > 0; --lanes)
    make_store(node);
}

// Small bounds, so that a few messages meet them all.
void Cluster::configure() {
  config.belonging.cluster_id = 7;
  config.belonging.cluster_name = "simulated";
  config.belonging.level = catalog::newest_level;
  config.member.found.queue_groups = groups;
  config.member.found.replicas = 3;
  config.lanes.dead_silent = Milliseconds(world.draw(4'000, 12'000));
  config.parts = {mqtt::part_definition(),
                  kafka::part_definition(),
                  kafka::transaction_part_definition(),
                  {queue_group::DeduplicationPart::type()}};
  config.cleaner = {.times = {.interval = Milliseconds(100), .min_age = Milliseconds(0)},
                    .limits = {.map_bytes = 300,
                               .command_rows = 5,
                               .command_bytes = 400,
                               .regroup_window_bytes = 4000},
                    .read_bytes = 700,
                    .part_bytes = 200,
                    .bytes_per_second = 200'000};
  queue_group::LeaderConfig& leader = config.lanes.leader;
  leader.dispatcher.mark_prefetch = 4;
  leader.dispatcher.max_mark_stride = 8;
  leader.dispatcher.message_octets = 16;
  leader.dispatcher.window_octets = 2048;
  leader.dispatcher.tight_window_octets = 512;
  leader.dispatcher.session_octets = 4096;
  leader.entry_bytes = 4096;
  leader.own_entry_bytes = config.lanes.session.own_batch_bytes = 400;
  leader.segment_span = 4;
  leader.transaction_timeout = Milliseconds(300);
  leader.entries_in_flight = world.draw(1, 3);
  leader.light_load = world.draw(0, 8);
  leader.full_entry = world.draw(64, 4096);
  leader.ack_delay = Milliseconds(world.draw(0, 20));
  leader.window = config.lanes.session.stream.window = 8;
  raft_group::SnapshotConfig& snapshots = config.lanes.groups.snapshots;
  snapshots.log_bytes = world.draw(4, 48) << 10;
  snapshots.log_bytes_min = world.draw(1, 16) << 10;
  snapshots.interval = Milliseconds(world.draw(200, 2'000));
  config.lanes.groups.raft.replay_bytes_per_tick = 512;
  snapshots.retain_bytes = world.draw(2, 24) << 10;
  snapshots.retain_bytes_per_message = world.chance(500) ? world.draw(0, 32) : world.draw(0, 4096);
  snapshots.entries_at_once = world.draw(1, 12);
  snapshots.follower_patience = Milliseconds(world.draw(100, 5'000));
  has_released_nodes = world.chance(200);
  raft::Config& raft = config.lanes.groups.raft;
  // A leader with the default has its whole log in memory until it restarts.
  if (world.chance(500)) raft.max_cached_bytes = world.draw(1, 16) << 10;
  raft.rest_ticks = 30;
  raft.commit_step = world.seed() % 3 == 0 ? 16 : 1;
  raft.disk_patience_ticks = static_cast<std::uint32_t>(world.draw(110, 500));
  raft.max_unsynced_bytes = world.draw(1, 64) << 10;
  config.lanes.session.batch_bytes = 2048;
  config.lanes.budget.entry_cache_bytes = 8192;
  config.lanes.lead_patience = Milliseconds(world.draw(500, 6'000));
  config.lanes.turn_bytes = 2048;
}

void Cluster::make_store(NodeId node) {
  SimStore* store = &machines_[node].stores.emplace_back();
  store->on_append = [this](raft::GroupId group, const raft::Entry& entry, raft::Term previous) {
    checkers.on_append(GroupId(group.value), entry, previous);
    if (committed_logs) committed_logs->on_append(GroupId(group.value), entry);
  };
  store->on_remove = [this](raft::GroupId group, raft::MemberId member) {
    members.on_deleted(GroupId(group.value), member);
  };
  store->count = [this](const char* rare_case) { ++world.tally[rare_case]; };
  store->lacks_space = [this, node] { return machine(node).short_of_space_until > world.now(); };
  store->want_sync = [this, node, slow = world.chance(300), &disk = *store] {
    bool stalled = world.faulty && stalled_[node] > world.now();
    std::uint64_t us = world.draw(300, stalled ? 60'000 : slow ? 40'000 : 4'000);
    if (stalled) ++world.tally["write to a stalled disk"];
    if ((world.faulty || node == victims.stalled_disk) && still_[node] > world.now()) {
      ++world.tally["write to a disk that stands still"];
      us += static_cast<std::uint64_t>((still_[node] - world.now()) / 1us);
    }
    world.after_us(us, [&disk] { disk.sync_one(); });
    maybe_crash_within_write(node);
  };
  const auto crash_in = std::bind_front(&Cluster::crash_soon, this, node);
  // Who comes back before the election has ended may be asked for the same vote again.
  store->on_vote = [this, node, crash_in] {
    if (!world.faulty || !(doubted_[node] > world.now() || world.chance(30))) return;
    ++world.tally["crash after a vote"];
    crash_in(world.draw(60, 10'000), world.draw(200, 10'000));
  };
  store->on_before_snapshot = [this, crash_in] {
    if (!world.faulty || !world.chance(40)) return;
    ++world.tally["crash before a snapshot was durable"];
    crash_in(0, world.draw(1'000, 500'000));
  };
}

void Cluster::maybe_crash_within_write(NodeId node) {
  if (node != victims.within_write || !world.chance(400)) return;
  victims.within_write = {};
  ++world.tally["torn write beside a lost disk"];
  world.after_us(0, [this, node] { crash(node); });
  world.after_us(world.draw(1'000, 500'000), [this, node] { start(node); });
}

// A process that is being destroyed may ask which others are up, so the map must stay valid.
Cluster::~Cluster() {
  while (!processes_.empty())
    processes_.erase(processes_.begin());
}

Process* Cluster::process(NodeId node) {
  auto at = processes_.find(node);
  return at == processes_.end() ? nullptr : at->second.get();
}

std::vector<NodeId> Cluster::serving() const {
  std::vector<NodeId> found;
  for (const auto& [node, process] : processes_)
    if (process->serving()) found.push_back(node);
  return found;
}

Process* Cluster::connect(std::uint64_t& channel, NodeId& node) {
  if (channel != 0) return process(node);
  const std::vector<NodeId> nodes = serving();
  if (nodes.empty()) return nullptr;
  node = nodes[world.draw(0, nodes.size() - 1)];
  channel = process(node)->open();
  return process(node);
}

Process* Cluster::leader_of(GroupId group) {
  Process* best = nullptr;
  raft::Term term;
  for (auto& [node, process] : processes_)
    if (process->lanes().of(group).groups().leads(group) && process->status(group)->term >= term) {
      term = process->status(group)->term;
      best = process.get();
    }
  return best;
}

void Cluster::hand_over(GroupId group) {
  Process* leader = leader_of(group);
  if (leader == nullptr) return;
  const raft::Status status = *leader->status(group);
  std::vector<raft::MemberId> others = status.configuration.voters;
  std::erase(others, status.leader);
  if (others.empty()) return;
  ++world.tally["handover"];
  cluster::Lane& lane = leader->lanes().of(group);
  lane.wake().groups().find(group)->hand_over(others[world.draw(0, others.size() - 1)],
                                              lane.reactor().now());
}

void Cluster::start(NodeId node) {
  if (up(node) || !machines_.at(node).member) return;
  world.note(fmt::format("node {} starts", node));
  open_log(node);
  processes_[node] = std::make_unique<Process>(*this, node, machines_.at(node));
}

// Guarantee 7: a node that lacks synced writes abstains, and a crash of the process costs no vote.
void Cluster::open_log(NodeId node) {
  Machine& machine = machines_.at(node);
  const SimWal wal = std::exchange(machine.wal, {});
  const std::uint64_t last = machine.history.sequence();
  const bool truncated = last < wal.marked;
  const bool power_cut = wal.torn && wal.boot != machine.clock.boots;
  if (power_cut) ++world.tally["write torn by a power cut"];
  if (wal.open(last, machine.clock.boots) == storage::Loss::none) {
    if (truncated || power_cut)
      world.defer_violation(fmt::format("node {} votes, but may lack synced writes", node));
    return;
  }
  if (!truncated && !power_cut)
    world.defer_violation(fmt::format("node {} abstains after a crash of its process", node));
  world.note(fmt::format("node {} may lack synced writes, and abstains", node));
  machine.lost_writes = true;
  machine.history.restart_after_loss();
  for (SimStore& store : machine.stores)
    store.make_replicas_abstain();
}

void Cluster::crash(NodeId node) {
  if (!up(node)) return;
  world.note(fmt::format("node {} crashes", node));
  ++world.tally["crash"];
  users->on_node_lost(node);
  processes_.erase(node);
  Machine& machine = machines_.at(node);
  machine.down_since = world.now();
  for (const auto& [other, witness] : machines_)
    if (const auto known = witness.history.peer(node.value);
        known && machine.history.is_unsynced(known->position))
      world.violation(fmt::format("node {} knows a run that node {} had not synced", other, node));
  if (machine.history.has_unsynced_run()) ++world.tally["crash before a rollback was recorded"];
  machine.history.crash();
  machine.wal = {.marked = machine.history.sequence(), .boot = machine.clock.boots};
  for (SimStore& store : machine.stores)
    machine.wal.torn |= store.crash();
  if (machine.wal.torn) ++world.tally["crash that lost unsynced writes"];
  for (std::uint32_t n = 1; n <= size(); ++n)
    if (NodeId(n) != node) reset_streams(node, NodeId(n));
  for (auto& [other, process] : processes_)
    world.after_us(world.draw(200, 3000), [this, other, node] {
      if (Process* p = this->process(other))
        p->receiver().on_peer(node, peers::PeerEvent::raft_lost);
    });
}

void Cluster::crash_soon(NodeId node, std::uint64_t us, std::uint64_t down_us) {
  world.after_us(us, [this, node, down_us] {
    if (!world.faulty && node != victims.after_install) return;
    crash(node);
    world.after_us(down_us, [this, node] { start(node); });
  });
}

void Cluster::retire(NodeId node) {
  crash(node);
  machines_.at(node).member = {};
  for (SimStore& store : machines_.at(node).stores)
    store.wipe();
  machines_.at(node).history.put_back({});
  machines_.at(node).wal = {};
}

void Cluster::start_empty(raft::MemberId member) {
  const NodeId node(member.node);
  if (!machines_.contains(node)) make_machine(member);
  machines_.at(node).member = member;
  ++world.tally["node joined"];
  start(node);
}

void Cluster::on_bound(CatalogIndex index, std::shared_ptr<const catalog::Snapshot> known) {
  ++world.tally["bound"];
  if (index < bound_) return;
  bound_ = index;
  newest_ = binder_ = std::move(known);
  for (auto& [node, process] : processes_)
    for (std::size_t reactor = 0; reactor < process->lanes().size(); ++reactor)
      if (process->catalog(reactor).index() > newest_->index())
        newest_ = process->definitions(reactor).catalog();
  for (auto& [node, process] : processes_)
    check_routing(*process);
}

// The leader waits for no node that it has declared dead, which the binder may not know yet.
void Cluster::check_routing(Process& process) {
  const auto lives_in = [&process](const catalog::Snapshot& catalog) {
    const catalog::NodeInfo* known = catalog.node(process.node());
    return known != nullptr && !known->dead && known->incarnation == process.incarnation();
  };
  for (std::size_t reactor = 0; reactor < process.lanes().size(); ++reactor) {
    if (process.catalog(reactor).index() >= bound_ || !process.definitions(reactor).may_route())
      continue;
    if (lives_in(*binder_) && lives_in(*newest_))
      world.violation(
          fmt::format("node {} routes without the binding of {}", process.node(), bound_));
  }
}

void Cluster::reboot(NodeId node, std::int64_t wrong_ms) {
  Clock& clock = machines_.at(node).clock;
  clock.booted = world.now();
  clock.wrong_ms = wrong_ms;
  ++clock.boots;
  ++world.tally["reboot"];
  world.note(fmt::format("node {} is booted, its wall clock wrong by {} ms", node, wrong_ms));
}

void Cluster::reset_streams(NodeId a, NodeId b) {
  Link& l = link(a, b);
  ++l.generation;
  l.broken = false;
  world.note(fmt::format("streams {}-{} break", a, b));
  // A host learns of the end of a stream before its client opens another: the transport's duty.
  auto notice = [this](NodeId here, NodeId peer) {
    world.after_us(world.draw(100, 10'000), [this, here, peer] {
      if (Process* p = process(here)) p->lanes().on_peer(peer, peers::PeerEvent::sessions_lost);
    });
    ++unreported_losses_[{here, peer}];
    world.after_us(world.draw(10'000, 30'000), [this, here, peer] {
      --unreported_losses_[{here, peer}];
      if (Process* p = process(here)) p->lanes().on_peer(peer, peers::PeerEvent::leaders_lost);
    });
  };
  notice(a, b);
  notice(b, a);
}

void Cluster::reject(NodeId from, NodeId to) {
  world.note(fmt::format("a firewall rejects the connections from {} to {}", from, to));
  ++world.tally["rejecting firewall"];
  world.reject(from, to);
  world.cut(to, from);
  link(from, to).broken = true;
  world.after_us(world.draw(200, 3000), [this, from, to] {
    Process* p = process(from);
    if (p == nullptr || !link(from, to).broken) return;
    p->receiver().on_peer(to, peers::PeerEvent::raft_lost);
    p->lanes().on_peer(to, peers::PeerEvent::sessions_lost);
    p->lanes().on_peer(to, peers::PeerEvent::leaders_lost);
  });
}

void Cluster::reconnect(NodeId a, NodeId b) {
  world.mend(a, b);
  world.mend(b, a);
  if (link(a, b).broken) reset_streams(a, b);
}

void Cluster::delay_stream(NodeId from, NodeId to, Milliseconds period) {
  BootTime& last = in_order_[{from, to}];
  last = std::max<BootTime>(last, world.now() + period);
}

void Cluster::stream(NodeId from, NodeId to, std::function<void(Process&)> deliver) {
  std::uint64_t us = world.latency_us(from, to);
  if (world.faulty && world.chance(30)) us += world.draw(1'000, 40'000);
  if (world.faulty && world.chance(stream_loss_per_mille)) {
    // What follows still arrives for a while: a proxy between, or a bug of the transport's.
    ++world.tally["stream message lost"];
    if (!streams_have_gaps) link(from, to).broken = true;
    world.after_us(world.draw(1'000, 300'000), [this, from, to] { reset_streams(from, to); });
    return;
  }
  BootTime& last = in_order_[{from, to}];
  BootTime when = std::max(world.now() + std::chrono::microseconds(us), last);
  last = when;
  std::uint64_t generation = link(from, to).generation;
  world.at(when, [this, from, to, generation, deliver = std::move(deliver)] {
    Link& l = link(from, to);
    if (l.generation != generation) return;
    if (!world.reaches(from, to)) {
      // What is lost breaks the stream; both ends notice after a while.
      if (std::exchange(l.broken, true)) return;
      world.after_us(world.draw(10'000, 900'000), [this, from, to] {
        if (link(from, to).broken) reset_streams(from, to);
      });
      return;
    }
    if (l.broken) return;
    if (Process* p = process(to)) deliver(*p);
  });
}

}  // namespace warren::simulation
