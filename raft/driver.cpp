#include "raft/driver.h"

#include <algorithm>
#include <utility>

#include "raft/check.h"
#include "raft/configuration.h"
#include "raft/log.h"
#include "raft/raft.h"

namespace warren::raft {
namespace {

bool is_urgent(MessageKind kind) {
  switch (kind) {
    case MessageKind::append_request:
    case MessageKind::append_reply:
    case MessageKind::snapshot_installed:
      return false;
    default:
      return true;
  }
}

}  // namespace

struct Driver::Group {
  std::unique_ptr<Raft> raft;
  std::uint64_t last_write = 0;  // driver's number of the newest write that holds something of it
};

Driver::Driver(LogStore& log_store, Transport& transport, StateMachine& machine)
    : log_store_(log_store), transport_(transport), machine_(machine) {
  log_store_.on_prefetched = [this](GroupId group) { touch(group); };
}

Driver::~Driver() = default;

void Driver::add_group(const Config& config, const StoredGroup& stored) {
  insert(stored.group, std::make_unique<Raft>(config, stored, log_store_));
}

void Driver::create_group(const Config& config, GroupId group, MemberId self,
                          const Configuration& founding, Beginning beginning) {
  StoredGroup empty;
  empty.group = group;
  empty.self = self;
  empty.first = Index(1);
  empty.abstain = beginning.abstain;
  auto raft = std::make_unique<Raft>(config, empty, log_store_);
  if (is_member(founding, self)) raft->found(founding, beginning.eager);
  insert(group, std::move(raft));
}

void Driver::force_configuration(GroupId group, const Configuration& configuration, Term term) {
  touch(group)->force_configuration(configuration, term);
}

bool Driver::abstain(GroupId group, bool even_after_voting) {
  return touch(group)->abstain(even_after_voting);
}

void Driver::protect_logs() {
  for (const auto& [id, group] : groups_)
    touch(id)->protect_log();
}

bool Driver::is_any_log_protected() const {
  return std::ranges::any_of(groups_,
                             [](const auto& one) { return one.second->raft->is_log_protected(); });
}

bool Driver::may_discard_log(GroupId group) {
  return touch(group)->may_discard_log();
}

void Driver::set_replay_pace(std::uint64_t bytes_per_tick) {
  replay_bytes_per_tick_ = bytes_per_tick;
  for (const auto& [id, group] : groups_)
    group->raft->set_replay_pace(bytes_per_tick);
}

void Driver::insert(GroupId id, std::unique_ptr<Raft> raft) {
  if (replay_bytes_per_tick_) raft->set_replay_pace(*replay_bytes_per_tick_);
  auto group = std::make_unique<Group>();
  group->raft = std::move(raft);
  const bool added = groups_.emplace(id, std::move(group)).second;
  RAFT_CHECK_VALUE(added, id.value);
  dirty_.insert(id);
}

// A later group of the same id must not be given this one's acknowledgements.
void Driver::remove_group(GroupId id) {
  groups_.erase(id);
  dirty_.erase(id);
  for (PendingWrite& write : pending_writes_) {
    std::erase_if(write.persisted, [&](const auto& persisted) { return persisted.first == id; });
    std::erase_if(write.messages, [&](const Message& message) { return message.group == id; });
  }
}

bool Driver::contains(GroupId group) const {
  return groups_.contains(group);
}

std::vector<GroupId> Driver::groups() const {
  std::vector<GroupId> ids;
  ids.reserve(groups_.size());
  for (const auto& [id, group] : groups_)
    ids.push_back(id);
  return ids;
}

Driver::Group* Driver::find(GroupId id) const {
  const auto group = groups_.find(id);
  return group == groups_.end() ? nullptr : group->second.get();
}

void Driver::hold_commits(GroupId group) {
  if (Raft* raft = touch(group)) raft->hold_commits();
}

void Driver::release_commits(GroupId group) {
  if (Raft* raft = touch(group)) raft->release_commits();
}

Raft* Driver::touch(GroupId id) {
  Group* group = find(id);
  if (group == nullptr) return nullptr;
  dirty_.insert(id);
  return group->raft.get();
}

// Resting leaders send their heartbeats together with the reply to another node's. The nodes thus
// fall into step, and share their packets and wake-ups.
void Driver::receive(std::vector<Message> messages) {
  bool has_heartbeat = false;
  for (Message& message : messages) {
    const Group* group = find(message.group);
    if (group == nullptr || message.to != group->raft->self()) continue;
    has_heartbeat |= message.kind == MessageKind::heartbeat_request;
    touch(message.group)->step(std::move(message));
  }
  // Advancing ticks_ would make a pending write look older.
  if (!has_heartbeat || !pending_writes_.empty()) return;
  std::uint32_t skipped = 0;
  for (const auto& [id, group] : groups_)
    if (const std::uint32_t early = group->raft->beat_early(ticks_)) {
      skipped = early;
      dirty_.insert(id);
    }
  ticks_ += skipped;
}

void Driver::tick(std::uint32_t read_ticks) {
  ++ticks_;
  DiskWaits waits{0, unsynced_bytes_, read_ticks};
  if (!pending_writes_.empty()) waits.write_ticks = ticks_ - pending_writes_.front().since;
  for (const auto& [id, group] : groups_) {
    group->raft->tick(waits, ticks_);
    if (group->raft->has_ready()) dirty_.insert(id);
  }
}

std::uint32_t Driver::ticks_until_due() const {
  std::uint32_t ticks = UINT32_MAX;
  for (const auto& [id, group] : groups_)
    ticks = std::min(ticks, group->raft->ticks_until_due(ticks_));
  return ticks;
}

void Driver::on_written(std::uint64_t number) {
  while (!pending_writes_.empty() && pending_writes_.front().number <= number) {
    PendingWrite write = std::move(pending_writes_.front());
    pending_writes_.pop_front();
    unsynced_bytes_ -= write.bytes;
    for (const auto& [id, ready] : write.persisted)
      touch(id)->on_persisted(ready);
    for (Message& message : write.messages)
      queue_message(std::move(message));
  }
}

void Driver::on_stream_reset(std::uint32_t node) {
  for (const auto& [id, group] : groups_) {
    group->raft->on_peer_reset(node);
    if (group->raft->has_ready()) dirty_.insert(id);
  }
}

void Driver::on_snapshot_sent(GroupId group, MemberId to, Index index, bool ok) {
  if (Raft* raft = touch(group)) raft->on_snapshot_sent(to, index, ok);
}

bool Driver::turn() {
  std::vector<std::pair<GroupId, Ready>> readies;
  std::vector<GroupWrite> writes;
  PendingWrite pending;
  pending.number = last_write_ + 1;
  pending.since = ticks_;
  for (const GroupId id : std::exchange(dirty_, {})) {
    Group& group = *find(id);
    readies.emplace_back(id, group.raft->take_ready());
    collect(group, readies.back(), writes, pending);
    // An entry that cannot be read is tried again at the next tick, not at once.
    if (group.raft->more_due() && !readies.back().second.committed.empty()) dirty_.insert(id);
  }
  if (!writes.empty()) {
    last_write_ = pending.number;
    unsynced_bytes_ += pending.bytes;
    pending_writes_.push_back(std::move(pending));
    log_store_.write(last_write_, std::move(writes));
  }
  send_all();
  for (auto& [id, ready] : readies)
    deliver(id, ready);
  return !idle();
}

// Sorts one Ready's wishes into the turn's write and messages.
void Driver::collect(Group& group, std::pair<GroupId, Ready>& made, std::vector<GroupWrite>& writes,
                     PendingWrite& pending) {
  auto& [id, ready] = made;
  if (ready.number != 0) {
    for (const Entry& entry : ready.entries)
      pending.bytes += entry_cost(entry);
    writes.push_back({id, ready.hard_state, std::move(ready.entries)});
    pending.persisted.emplace_back(id, ready.number);
    group.last_write = pending.number;
  }
  for (Message& message : ready.messages)
    queue_message(std::move(message));
  if (ready.messages_after_write.empty()) return;
  // Without a write of this turn they wait for the group's newest one in flight.
  PendingWrite* awaited = &pending;
  if (group.last_write != pending.number) {
    RAFT_CHECK(!pending_writes_.empty() && group.last_write >= pending_writes_.front().number);
    awaited = &pending_writes_[group.last_write - pending_writes_.front().number];
  }
  for (Message& message : ready.messages_after_write) {
    awaited->messages.push_back(std::move(message));
  }
}

void Driver::queue_message(Message message) {
  Outgoing& outgoing = outgoing_[message.to.node];
  auto& stream = is_urgent(message.kind) ? outgoing.urgent : outgoing.bulk;
  stream.push_back(std::move(message));
}

void Driver::send_all() {
  for (auto& [node, outgoing] : std::exchange(outgoing_, {})) {
    transport_.send(node, std::move(outgoing.urgent), std::move(outgoing.bulk));
  }
}

void Driver::deliver(GroupId id, Ready& ready) {
  for (const MemberId& to : ready.snapshots) {
    transport_.send_snapshot(id, find(id)->raft->term(), to);
  }
  if (!ready.committed.empty()) machine_.apply(id, ready.committed);
  if (ready.status) machine_.on_status(id, *ready.status);
  for (const Ready::Read& read : ready.reads)
    machine_.on_read_ready(id, read.context, read.ok);
}

ProposeResult Driver::propose(GroupId group, std::shared_ptr<const std::string> data) {
  Group* found = find(group);
  if (found == nullptr) return {};
  const ProposeResult result = found->raft->propose(std::move(data));
  // Callers repeat a refused proposal in each turn, so it must not cause another one.
  if (result.outcome == ProposeOutcome::proposed) dirty_.insert(group);
  return result;
}

ProposeResult Driver::propose_configuration(GroupId group, const Configuration& configuration) {
  Raft* raft = touch(group);
  return raft == nullptr ? ProposeResult{} : raft->propose_configuration(configuration);
}

ReadOutcome Driver::read_index(GroupId group, std::uint64_t context) {
  Raft* raft = touch(group);
  return raft == nullptr ? ReadOutcome::not_leader : raft->read_index(context);
}

TransferOutcome Driver::transfer(GroupId group, MemberId to) {
  Raft* raft = touch(group);
  return raft == nullptr ? TransferOutcome::not_leader : raft->transfer_leadership(to);
}

bool Driver::begin_restore(GroupId group, const SnapshotMeta& meta) {
  Raft* raft = touch(group);
  return raft != nullptr && raft->begin_restore(meta);
}

void Driver::restore_snapshot(GroupId group, const SnapshotMeta& meta) {
  if (Raft* raft = touch(group)) raft->restore(meta);
}

void Driver::cancel_restore(GroupId group) {
  if (Raft* raft = touch(group)) raft->cancel_restore();
}

void Driver::replay_after(GroupId group, Index index) {
  touch(group)->replay_after(index);
}

MemberId Driver::self(GroupId group) const {
  const Group* found = find(group);
  return found == nullptr ? MemberId() : found->raft->self();
}

Status Driver::status(GroupId group) const {
  const Group* found = find(group);
  RAFT_CHECK_VALUE(found != nullptr, group.value);
  return found->raft->status();
}

std::vector<MemberProgress> Driver::progress(GroupId group) const {
  const Group* found = find(group);
  return found == nullptr ? std::vector<MemberProgress>() : found->raft->progress();
}

bool Driver::is_transferring(GroupId group) const {
  const Group* found = find(group);
  return found != nullptr && found->raft->is_transferring();
}

HeartbeatRounds Driver::heartbeat_rounds(GroupId group) const {
  const Group* found = find(group);
  RAFT_CHECK_VALUE(found != nullptr, group.value);
  return found->raft->heartbeat_rounds();
}

}  // namespace warren::raft
