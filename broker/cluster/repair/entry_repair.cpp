#include "broker/cluster/repair/entry_repair.h"

#include <algorithm>

#include "broker/cluster/lane/needed_entries.h"
#include "broker/peers/raft_codec.h"
#include "broker/queue_group/entry_contents.h"

namespace warren::cluster {

namespace {

constexpr std::size_t max_running = 8;  // each holds an entry in memory
// Beyond this limit, only entries that a read waits for are accepted. The next scrub finds the
// others again.
constexpr std::size_t max_repairs = 1024;
constexpr Milliseconds fetch_time_limit{5000};
// Doubled with each failure, up to 6.4 s.
constexpr Milliseconds first_retry{100};
constexpr int max_doublings = 6;
// Allow a few failures: a copy that is too new soon becomes usable, and peers need a moment to
// connect after a start.
constexpr int failures_until_stuck = 4;

// The group has decoded an entry that it names, so this copy was damaged before it got its
// checksum.
bool is_undecodable(const raft_group::Group& group, const raft::Entry& entry) {
  return group.replica().names(EntryIndex(entry.index.value)) && !queue_group::contents_of(entry);
}

bool is_on_node_of_learner(Lane& lane, raft::GroupId group, const raft::MemberId& member) {
  const raft::Configuration members = lane.groups().driver().status(group).configuration;
  return std::ranges::count(members.learners, member.node, &raft::MemberId::node) > 0;
}

}  // namespace

EntryRepair::EntryRepair(Lane& lane, raft_group::DiskGroupStore& store, peers::Wire& wire,
                         NodeStatus& node_status, storage::DamageCounts& counts)
    : lane_(lane),
      store_(store),
      wire_(wire),
      counts_(counts),
      log_(lane, node_status),
      retry_(lane.reactor()) {}

void EntryRepair::on_damage(const storage::Damage& damage) {
  const auto& [group, index, error] = damage;
  if (repairs_.size() >= max_repairs && !store_.has_held_reads(group, index)) return;
  const auto [found, is_new] = repairs_.try_emplace({group, index});
  if (!is_new) {
    // The first read of an entry that the scrub has found does not wait for the next retry.
    Repair& repair = found->second;
    if (repair.failures < failures_until_stuck || repair.has_warned_reads || repair.due == never ||
        !store_.has_held_reads(group, index))
      return;
    repair.due = {};
  }
  // Log an error now, because the next read may succeed: a deleted file is still open. An absent
  // entry may just have been settled, which on_own_read() finds out.
  if (error != storage::missing_entry) log_.on_found(group, index, error);
  start_due();
}

// Entries that a read is waiting for are repaired first.
void EntryRepair::start_due() {
  const BootTime now = lane_.reactor().now();
  const auto is_removed = [this](const auto& one) {
    return one.second.due != never && find(one.first) == nullptr;
  };
  if (std::erase_if(repairs_, is_removed) > 0) report_stuck();
  for (const bool held_only : {true, false})
    for (auto& [key, repair] : repairs_) {
      if (running_ == max_running) return;
      if (repair.due > now || (held_only && !store_.has_held_reads(key.first, key.second)))
        continue;
      repair.due = never;
      ++running_;
      read_own(key, std::bind_front(&EntryRepair::on_own_read, this, key));
    }
  BootTime next = never;
  for (const auto& [key, repair] : repairs_)
    next = std::min(next, repair.due);
  if (next != never) retry_.start(next - now, [this] { start_due(); });
}

// Only entries below the contiguous log are trimmed, and only by a durable snapshot. The start of
// the log may move during the read. REQUIRES: the group has a replica on this lane.
void EntryRepair::read_own(Key key, OnRead done) {
  const bool was_in_log = key.second >= store_.first(key.first);
  auto on_lane = [this, key, was_in_log, done = std::move(done)](const storage::ReadEntry& read) {
    const raft_group::Group* group = find(key);
    if (group == nullptr) return done({key.second, std::nullopt, {}}, {});
    if (read.entry && is_undecodable(*group, *read.entry))
      return done({key.second, std::nullopt, storage::undecodable_entry}, {});
    const bool complete = was_in_log && key.second >= store_.first(key.first);
    const auto& failure = group->suspension().current();
    const raft::Index snapshot = failure ? failure->step.index : group->snapshots().index();
    done(read, complete ? raft::Index() : std::max(snapshot, key.second));
  };
  store_.group_log().read_entries_async(key.first, {key.second}, [on_lane](const auto& reads) {
    return std::bind_front(on_lane, reads.front());
  });
}

void EntryRepair::answer(const proto::FetchEntryRequest& request,
                         peers::Respond<peers::FetchEntry> respond) {
  const Key key{raft::GroupId(request.group()), raft::Index(request.index())};
  const auto status = lane_.groups().status(GroupId(request.group()));
  if (!status || key.second > status->applied) return respond({});
  read_own(key, [this, key, respond = std::move(respond)](const storage::ReadEntry& read,
                                                          raft::Index trimmed_through) {
    if (!read.error.empty()) {
      on_damage({key.first, key.second, read.error});
      return respond({});  // with `trimmed_through`, the reply would deny having a copy
    }
    proto::FetchEntryReply reply;
    if (read.entry) peers::encode(*read.entry, *reply.mutable_entry());
    reply.set_trimmed_through(trimmed_through.value);
    respond(reply);
  });
}

// The read may succeed this time, from memory or because the error was transient. The entry is then
// rewritten.
void EntryRepair::on_own_read(Key key, const storage::ReadEntry& read,
                              raft::Index trimmed_through) {
  if (read.entry) {
    if (!use(key, {*read.entry, trimmed_through})) end_attempt(key, false);
    return;
  }
  const raft_group::Group* group = find(key);
  const bool is_missing = group != nullptr && group->is_readable() &&
                          group->replica().names(EntryIndex(key.second.value));
  if (read.error.empty() && !is_missing) {
    store_.release_reads(key.first, read);
    return end_attempt(key, true);
  }
  Repair& repair = repairs_.at(key);
  repair.error = read.error.empty() ? storage::missing_entry : read.error;
  repair.may_be_lost =
      read.error.empty() && key.second <= may_lack_through(lane_, GroupId(key.first.value));
  repair.may_have_copy = false;
  if (!repair.may_be_lost) log_.on_found(key.first, key.second, repair.error);
  if (discard_if_unneeded(key)) return end_attempt(key, true);
  const raft::Configuration members = lane_.groups().driver().status(key.first).configuration;
  repair.unasked = members.learners;
  repair.unasked.insert(repair.unasked.end(), members.voters.begin(), members.voters.end());
  std::erase(repair.unasked, lane_.groups().driver().self(key.first));
  // Move connected nodes to the end, so that they are asked first.
  const std::vector<NodeId> reachable = wire_.reachable_nodes();
  std::ranges::partition(repair.unasked, [&](const raft::MemberId& member) {
    return std::ranges::count(reachable, NodeId(member.node)) == 0;
  });
  ask_next(key);
}

// First compacts the entry out of the contiguous log if a snapshot covers it. A trimmed copy is
// then sufficient, and a restart does not read it. Followers that still need that part get the
// snapshot.
bool EntryRepair::discard_if_unneeded(Key key) {
  const auto [id, index] = key;
  const raft_group::Group& group = *find(key);
  if (group.has_snapshot_under_way() || group.is_suspended()) return false;
  if (index <= group.snapshots().index()) store_.compact(id, index.next());
  if (index > lane_.groups().driver().status(id).applied ||
      group.replica().names(EntryIndex(index.value)))
    return false;
  store_.release_reads(id, {index, std::nullopt, {}});
  if (index >= store_.first(id)) return false;
  // The durable snapshot may still refer to the entry, but the settlement of its messages is
  // committed.
  store_.delete_entries(id, {{index, index}});
  log_.on_discarded();
  return true;
}

void EntryRepair::ask_next(Key key) {
  std::vector<raft::MemberId>& unasked = repairs_.at(key).unasked;
  if (unasked.empty()) return on_all_asked(key);
  const raft::MemberId member = unasked.back();
  unasked.pop_back();
  proto::FetchEntryRequest request;
  request.set_group(key.first.value);
  request.set_index(key.second.value);
  // A learner gets its entries from the voters, and its first copy may take hours. If its node is
  // also a voter, that voter's disk is lost.
  const bool is_learner = find(key) != nullptr && is_on_node_of_learner(lane_, key.first, member);
  const auto on_lane = [this, key, is_learner](std::optional<proto::FetchEntryReply>& reply) {
    if (reply && reply->has_entry() &&
        use(key, {peers::decode(*reply->mutable_entry()), raft::Index(reply->trimmed_through())}))
      return;
    // A replica that is starting, catching up or unable to read replies with neither field.
    const bool is_unknown = !reply || reply->trimmed_through() == 0;
    repairs_.at(key).may_have_copy |= (reply && reply->has_entry()) || (is_unknown && !is_learner);
    ask_next(key);
  };
  wire_.ask<peers::FetchEntry>(
      NodeId(member.node), request, fetch_time_limit, [this, on_lane](auto reply) {
        lane_.reactor().post([on_lane, reply = std::move(reply)]() mutable { on_lane(reply); });
      });
}

// Reads that learn of a lost entry drop its messages, so every voter must have denied having it.
// An entry that may be lost and that no read needs is not reported as damage.
void EntryRepair::on_all_asked(Key key) {
  const Repair& repair = repairs_.at(key);
  if (!repair.may_be_lost) return end_attempt(key, false);
  const bool is_lost = !repair.may_have_copy;
  const bool gives_up =
      repair.failures + 1 >= failures_until_stuck && !store_.has_held_reads(key.first, key.second);
  if (is_lost) store_.release_reads(key.first, {key.second, std::nullopt, {}});
  end_attempt(key, is_lost || gives_up);
}

// Returns true if the copy is being written; the attempt then ends when it is durable.
bool EntryRepair::use(Key key, const EntryCopy& copy) {
  const auto [id, index] = key;
  lane_.wake();
  const raft_group::Group* group = find(key);
  if (group == nullptr || index > store_.group_log().last(id)) return false;
  const bool in_log = index >= store_.first(id);
  const CopyUse verdict = judge_copy({in_log ? store_.log().term(id, index) : std::nullopt, index,
                                      raft::Index(group->replica().state().applied().value)},
                                     copy);
  if (verdict == CopyUse::none || is_undecodable(*group, copy.entry)) return false;
  store_.release_reads(id, {index, copy.entry, {}});
  // A snapshot install replaces the log, and an unreferenced entry may have just been deleted.
  if (verdict != CopyUse::store || group->has_snapshot_under_way() ||
      (!in_log && !group->replica().names(EntryIndex(index.value))))
    return false;
  store_.group_log().rewrite_entry(id, copy.entry, [this, key] {
    ++counts_.repaired_entries;
    log_.on_repaired();
    end_attempt(key, true);
  });
  return true;
}

void EntryRepair::end_attempt(Key key, bool resolved) {
  --running_;
  if (resolved) {
    repairs_.erase(key);
    // A read that failed before the repair may have been held since.
    if (store_.has_held_reads(key.first, key.second)) repairs_.try_emplace(key);
  } else {
    Repair& repair = repairs_.at(key);
    repair.due =
        lane_.reactor().now() + first_retry * (1 << std::min(repair.failures++, max_doublings));
    if (repair.failures >= failures_until_stuck && find(key) != nullptr &&
        store_.has_held_reads(key.first, key.second) && !repair.error.empty()) {
      repair.has_warned_reads = true;
      lane_.wake();
      store_.warn_held_reads({key.first, key.second, repair.error});
    }
  }
  start_due();
  if (running_ == 0) report_stuck();
}

void EntryRepair::report_stuck() {
  DamageLog::Stuck stuck;
  for (const auto& [damaged, repair] : repairs_)
    if (repair.failures >= failures_until_stuck && !repair.error.empty())
      stuck[damaged.first].emplace(damaged.second, repair.error);
  log_.on_stuck(stuck);
}

}  // namespace warren::cluster
