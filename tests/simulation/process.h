// Process: one run of one node: the product's whole backend, over simulated reactors, disks and
// network. Clients use it as a protocol would, through ReactorContext, Groups and Definitions.
#pragma once

#include <deque>
#include <map>
#include <memory>

#include "broker/auth/chain.h"
#include "broker/catalog/level_table.h"
#include "broker/cluster/repair/rollback_guard.h"
#include "broker/service/backend/backend.h"
#include "broker/service/consume/pull/pulling_groups.h"
#include "broker/service/log/converter.h"
#include "broker/service/reactor_context.h"
#include "tests/simulation/checkers/watcher.h"
#include "tests/simulation/sim_failures.h"
#include "tests/simulation/sim_history.h"
#include "tests/simulation/sim_reactor.h"
#include "tests/simulation/sim_store.h"
#include "tests/simulation/sim_wal.h"
#include "tests/simulation/sim_wire.h"

namespace warren::archive {
class Archiver;
}

namespace warren::simulation {

// What outlives a node's processes.
struct Machine {
  raft::MemberId member;  // of the catalog; nobody: the machine is out of service
  std::string zone;
  Clock clock;
  std::deque<SimStore> stores;  // one a lane
  SimHistory history{stores};
  SimWal wal;
  std::shared_ptr<SimFailures> failures = std::make_shared<SimFailures>();
  bool lost_writes = false;  // its disk has gone back in time, or may have, ever
  BootTime down_since{};
  BootTime short_of_space_until{};
};

class Process final : private cluster::LevelStore {
 public:
  Process(Cluster& cluster, NodeId node, Machine& machine);
  ~Process() override;

  NodeId node() const { return standing_.self; }
  Incarnation incarnation() const { return standing_.incarnation; }
  bool serving() const { return static_cast<bool>(incarnation()); }
  void set_drained(bool drained) {
    standing_.drained = drained;
    backend_.describe();
  }

  // A key on one of the reactors, whose news goes to the cluster's users.
  std::uint64_t open();
  void close(std::uint64_t key);
  // Of that key's reactor.
  runtime::Scheduler& reactor(std::uint64_t key) { return reactors_[key % reactors_.size()]; }
  service::Groups& groups(std::uint64_t key) { return client_groups_[key % reactors_.size()]; }
  service::Log& log(std::uint64_t key) { return backend_.log(key % reactors_.size()); }
  service::Definitions& definitions(std::uint64_t key) {
    return backend_.definitions(key % reactors_.size());
  }
  const catalog::Snapshot& catalog(std::uint64_t key = 0) { return *definitions(key).catalog(); }
  const std::shared_ptr<service::ReactorContext>& context(std::uint64_t key) {
    return contexts_[key % reactors_.size()];
  }
  // Each reactor gets this catalog in its next turn at the latest.
  std::shared_ptr<const catalog::Snapshot> newest_catalog() const { return standing_.catalog(); }

  // The object is destroyed with the process, before its backend.
  void keep(std::shared_ptr<void> object) { kept_.push_back(std::move(object)); }

  cluster::Lanes& lanes() { return backend_.lanes(); }
  archive::Archiver& archiver() { return *archiver_; }  // REQUIRES: Cluster::open_bucket
  SimWire& wire() { return wire_; }
  peers::Receiver& receiver() { return guard_; }
  bool suspects_rollback() const { return standing_.rolled_back; }
  bool is_stranded() const { return standing_.is_stranded; }
  const Watcher& watcher() const { return watcher_; }
  SimStore& store(GroupId group) { return machine_.stores[lanes().index_of(group)]; }
  std::optional<raft::Status> status(GroupId group) {
    return lanes().of(group).groups().status(group);
  }
  const queue_group::QueueState* state(GroupId group);
  bool catches_up_as_released() const { return wire_.catches_up_as_released(); }

 private:
  class Sink;

  std::vector<cluster::Lanes::Place> places(NodeId node);
  service::BackendConfig config(NodeId node);
  void make_archiver();
  void on_incarnation_ended();

  catalog::Level marked() const override { return catalog::newest_level; }
  void mark(catalog::Level) override {}
  std::chrono::seconds age() override { return {}; }
  void keep_age(std::chrono::seconds) override {}

  Cluster& cluster_;
  Machine& machine_;
  Watcher watcher_;
  std::deque<SimReactor> reactors_;
  SimWire wire_;
  cluster::NodeStatus standing_;
  service::Backend backend_;
  cluster::RollbackGuard guard_;
  std::shared_ptr<service::MemoryBudget> memory_ = std::make_shared<service::MemoryBudget>();
  std::deque<service::Converter> converters_;
  std::deque<service::PullingGroups> client_groups_;
  const auth::Chain auth_chain_{{}, {}};
  std::vector<std::shared_ptr<service::ReactorContext>> contexts_;
  std::map<std::uint64_t, std::unique_ptr<Sink>> sinks_;  // the first is never closed
  std::vector<std::shared_ptr<void>> kept_;
  std::unique_ptr<archive::Archiver> archiver_;
  std::shared_ptr<bool> alive_ = std::make_shared<bool>();  // ends before the archiver does
};

}  // namespace warren::simulation
