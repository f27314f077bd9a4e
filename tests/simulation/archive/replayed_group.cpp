#include "tests/simulation/archive/replayed_group.h"

#include <string>
#include <utility>

#include "broker/queue_group/cleaner/cleaner_part.h"
#include "broker/queue_group/parts/stream_transaction_part.h"
#include "broker/raft_group/suspension.h"

namespace warren::simulation {

ReplayedGroup::ReplayedGroup(GroupId group, const service::BackendConfig& config)
    : config_(&config) {
  if (group == catalog_group_id)
    catalog_ = std::make_unique<catalog_group::CatalogState>();
  else
    queues_ = make_queues();
}

// It has the replicated parts that service::Backend gives a node.
std::unique_ptr<queue_group::QueueState> ReplayedGroup::make_queues() const {
  queue_group::PartTypes types;
  for (const service::PartDefinition& part : config_->parts)
    types.push_back(part.type);
  types.push_back(queue_group::CleanerPart::type());
  types.push_back(queue_group::CleanerPart::regrouping_type());
  types.push_back(queue_group::StreamTransactionPart::type());
  return std::make_unique<queue_group::QueueState>(config_->lanes.leader.segment_span, types);
}

Result<ReplayedGroup> ReplayedGroup::of_source(GroupId group, const service::BackendConfig& config,
                                               const CommittedLogs& logs, raft::Index position) {
  ReplayedGroup replayed(group, config);
  Result<void> done;
  for (raft::Index index(1); done && index <= position; index = index.next())
    done = replayed.apply(logs.find(group, index)->entry);
  if (!done) return std::unexpected(done.error());
  return replayed;
}

Result<ReplayedGroup> ReplayedGroup::of_disk(GroupId group, const service::BackendConfig& config,
                                             const GroupDisk& disk) {
  ReplayedGroup replayed(group, config);
  raft_group::GroupState& state = replayed.queues_
                                      ? static_cast<raft_group::GroupState&>(*replayed.queues_)
                                      : *replayed.catalog_;
  Result<void> done;
  for (const auto& [key, bytes] : disk.parts)
    if (done) done = state.restore(key, bytes);
  if (done && disk.snapshot) done = state.on_restored();
  for (const auto& [index, entry] : disk.entries)
    if (done && index >= disk.first) done = replayed.apply(entry);
  if (!done) return std::unexpected(done.error());
  return replayed;
}

const raft_group::GroupState& ReplayedGroup::state() const {
  if (queues_) return *queues_;
  return *catalog_;
}

// As raft_group::Group and its replicas do.
Result<void> ReplayedGroup::apply(const raft::Entry& entry) {
  const EntryIndex index(entry.index.value);
  const Term term(entry.term.value);
  if (catalog_) {
    catalog_group::CatalogApplied unused;
    if (entry.kind == raft::EntryKind::command)
      return catalog_->apply(index, entry.bytes(), unused);
    catalog_->skip(index);
  } else if (entry.bytes().starts_with(raft_group::reset_marker)) {
    queues_ = make_queues();
    queues_->apply_no_op(index, term);
    const std::string_view command = entry.bytes().substr(raft_group::reset_marker.size());
    return queues_->apply(index, term, std::make_shared<const std::string>(command), applied_);
  } else if (entry.kind == raft::EntryKind::command) {
    return queues_->apply(index, term, entry.data, applied_);
  } else if (entry.kind == raft::EntryKind::no_op) {
    queues_->apply_no_op(index, term);
  } else {
    queues_->skip(index);
  }
  return {};
}

}  // namespace warren::simulation
