#include "broker/catalog_group/catalog_replica.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "broker/raft_group/group.h"

namespace warren::catalog_group {

namespace {

std::optional<catalog::Command> observed_command(const CatalogObserver* observer,
                                                 const raft::Entry& entry, bool leads) {
  const NodeId node = observer != nullptr ? observer->observed_node() : NodeId();
  if (!node) return std::nullopt;
  const auto decoded = decode_catalog_entry(entry.bytes());
  if (!decoded) return std::nullopt;
  for (const auto& batch : decoded->batches)
    if (batch.session.node == node && !batch.commands.empty()) return batch.commands.front();
  if (leads && !decoded->own.empty()) return decoded->own.front();
  return std::nullopt;
}

}  // namespace

std::unique_ptr<raft_group::GroupState> CatalogReplica::make_state() const {
  return std::make_unique<CatalogState>();
}

std::unique_ptr<raft_group::GroupState> CatalogReplica::replace_state(
    std::unique_ptr<raft_group::GroupState> state) {
  std::unique_ptr<raft_group::GroupState> former = std::move(state_);
  state_.reset(static_cast<CatalogState*>(state.release()));
  publish({.unknown = true});
  return former;
}

Result<void> CatalogReplica::apply(const raft::Entry& entry) {
  const EntryIndex index(entry.index.value);
  if (entry.kind != raft::EntryKind::command) {
    state_->skip(index);
    return {};
  }
  const auto command = observed_command(observer_, entry, leads());
  auto before = command ? state_->catalog().snapshot() : nullptr;
  Result<void> applied = state_->apply(index, entry.bytes(), applied_);
  if (applied && command)
    observer_->on_applied(*command, std::move(before), state_->catalog().snapshot());
  if (applied && observer_ != nullptr) observer_->on_any_command(state_->catalog());
  return applied;
}

bool CatalogReplica::on_applied(BootTime, raft_group::IndexRanges&) {
  const CatalogApplied applied = std::exchange(applied_, {});
  publish(applied.effects);
  if (leader_) leader_->on_applied(applied);
  return true;
}

void CatalogReplica::publish(catalog::Effects effects) {
  catalog_ = state_->catalog().snapshot();
  living_.clear();
  catalog_->for_each_node([this](const catalog::NodeInfo& node) {
    if (!node.dead && node.incarnation) living_.push_back(node.id);
  });
  publish_(catalog_, std::move(effects));
}

std::shared_ptr<const catalog::Snapshot> CatalogReplica::preview(raft_group::Group& group) const {
  std::optional<CatalogState> copy;
  CatalogApplied unused;
  group.preview([&](const raft::Entry& entry) {
    if (!copy) copy.emplace(*state_);
    return entry.kind != raft::EntryKind::command ||
           copy->apply(EntryIndex(entry.index.value), entry.bytes(), unused).has_value();
  });
  return (copy ? *copy : *state_).catalog().snapshot();
}

void CatalogReplica::lead(Term, Stamp begin, BootTime now) {
  leases_.begin_term(now);
  const queue::StampClock clock{now, std::max(begin, state_->stamp())};
  leader_ = std::make_unique<CatalogLeader>(*state_, ports_, leases_, clock);
}

bool CatalogReplica::act(BootTime now) {
  leader_->turn(now, living_);
  return false;
}

}  // namespace warren::catalog_group
