#include "broker/queue_group/local_group.h"

#include <utility>
#include <variant>

#include "broker/base/check.h"
#include "broker/queue_group/local_log.h"
#include "broker/raft_group/voter_reports.h"

namespace warren::queue_group {

namespace {
constexpr raft::Term only_term = LocalLog::term;
}  // namespace

LocalGroup::LocalGroup(SessionId host, raft_group::Send send, const LeaderSetting& setting,
                       raft_group::Now now)
    : host_(host),
      send_(std::move(send)),
      replica_(id(), *this, setting),
      log_(std::make_unique<LocalLog>(setting.config.pages, LocalLog::Limits())) {
  (void)replica_.apply({only_term, last_, raft::EntryKind::no_op});
  replica_.lead(Term(only_term.value), now.wall, now.boot);
}

LocalGroup::~LocalGroup() = default;

// A session opened to another incarnation of this node has unrelated batch numbers, so it is
// refused. The side whose catalog is behind will learn which incarnation has ended.
void LocalGroup::on_message(session::ToHost message, BootTime now) {
  const auto* open = std::get_if<session::Open>(&message.body);
  if (open != nullptr && open->host != host_.incarnation)
    return send({message.session, message.epoch, session::NotLeader{}});
  replica_.on_message(std::move(message), now);
}

void LocalGroup::on_wall_clock(raft_group::Now now) {
  const Stamp stamp = replica_.leader()->entries().clock().stamp(now.boot);
  wall_clocks_.on_own(raft_group::WallOffset::between(now.wall, stamp), now.boot);
}

void LocalGroup::on_unheard(std::span<const raft::UnheardNode> unheard, BootTime now) {
  wants_unheard_nodes_ = false;
  queue::Absences absences;
  for (const raft::UnheardNode& node : unheard)
    absences.nodes.push_back(raft_group::absence_of(node, now));
  replica_.on_absences(absences, now);
}

// Commits one entry per call, so that the lane can end a long turn.
bool LocalGroup::turn(BootTime now) {
  log_->turn(now);
  backed_up_ = log_->is_backed_up(now);
  const bool more = replica_.act(now) || !proposed_.empty() || log_->has_reads();
  log_->turn(now);  // starts the reads that the leader has just requested
  if (!proposed_.empty()) commit(now);
  return more;
}

raft::ProposeResult LocalGroup::propose(std::shared_ptr<const std::string> entry) {
  if (backed_up_) return {raft::ProposeOutcome::full, {}, {}, {}};
  last_ = last_.next();
  proposed_.push_back({only_term, last_, raft::EntryKind::command, std::move(entry)});
  return {raft::ProposeOutcome::proposed, last_, only_term, {}};
}

void LocalGroup::commit(BootTime now) {
  for (const raft::Entry& entry : std::exchange(proposed_, {})) {
    const Result<void> done = replica_.apply(entry);
    CHECK(done.has_value(), "own entry {}: {}", entry.index.value, done.error().text);
    if (const EntryIndex index(entry.index.value); replica_.names(index))
      log_->append(index, entry.data);
  }
  raft_group::IndexRanges dead;
  replica_.on_applied(now, dead);
  // Not after every entry, because a busy queue would then allocate its mark each time.
  if (const queue::Machine& machine = replica_.state().machine();
      machine.queues().changed().size() > machine.queues().size())
    replica_.state().discard_changes();
  for (const raft_group::EntryRange& range : dead.take_below(last_.next().value))
    log_->erase(EntryIndex(range.first.value), EntryIndex(range.last.value));
}

void LocalGroup::read_entries(std::vector<EntryIndex> entries) {
  log_->read(entries, replica_.reader());
}

}  // namespace warren::queue_group
