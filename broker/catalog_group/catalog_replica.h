// CatalogReplica: this node's replica of the catalog: its state and, while the node leads, its
// CatalogLeader. It decides when a new snapshot of the definitions is published. Lives on the first
// lane's reactor; pure.
#pragma once

#include <functional>
#include <memory>
#include <vector>

#include "broker/catalog_group/catalog_leader.h"
#include "broker/catalog_group/catalog_observer.h"
#include "broker/raft_group/replica.h"

namespace warren::raft_group {
class Group;
}

namespace warren::catalog_group {

class CatalogReplica final : public raft_group::Replica {
 public:
  using Publish = std::function<void(std::shared_ptr<const catalog::Snapshot>, catalog::Effects)>;

  // The leader counts a lease as slightly longer than its holder does, because the holder's clock
  // may run slower.
  CatalogReplica(raft_group::Ports& ports, Milliseconds lease, Publish publish,
                 CatalogObserver* observer = nullptr)
      : ports_(ports),
        publish_(std::move(publish)),
        observer_(observer),
        leases_(lease + lease / 32) {}

  CatalogState& state() override { return *state_; }
  std::unique_ptr<raft_group::GroupState> make_state() const override;
  std::unique_ptr<raft_group::GroupState> replace_state(
      std::unique_ptr<raft_group::GroupState> state) override;
  Result<void> apply(const raft::Entry& entry) override;
  bool on_applied(BootTime now, raft_group::IndexRanges& dead) override;

  void lead(Term term, Stamp begin, BootTime now) override;
  bool leads() const override { return leader_ != nullptr; }
  void end(NodeId hint) override { std::exchange(leader_, nullptr)->end(hint); }
  void on_message(session::ToHost message, BootTime) override {
    leader_->on_message(std::move(message));
  }
  void on_lost(NodeId node, BootTime) override { leader_->on_lost(node); }
  bool act(BootTime now) override;
  BootTime next_deadline() const override { return leader_->rests() ? never : BootTime(0); }

  const catalog::Snapshot& catalog() const { return *catalog_; }
  CatalogLeader* leader() const { return leader_.get(); }
  Leases& leases() { return leases_; }
  const std::vector<NodeId>& living_nodes() const { return living_; }
  // Returns the catalog as it would be if the whole log of its group were committed.
  std::shared_ptr<const catalog::Snapshot> preview(raft_group::Group& group) const;

 private:
  void publish(catalog::Effects effects);

  raft_group::Ports& ports_;
  const Publish publish_;
  CatalogObserver* const observer_;  // may be null
  std::unique_ptr<CatalogState> state_ = std::make_unique<CatalogState>();
  CatalogApplied applied_;  // since the last on_applied()
  std::shared_ptr<const catalog::Snapshot> catalog_ = std::make_shared<const catalog::Snapshot>();
  std::vector<NodeId> living_;
  Leases leases_;
  std::unique_ptr<CatalogLeader> leader_;
};

}  // namespace warren::catalog_group
