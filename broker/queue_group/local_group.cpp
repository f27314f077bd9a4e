#include "broker/queue_group/local_group.h"

#include <utility>
#include <variant>

#include "broker/base/check.h"

namespace warren::queue_group {

namespace {
constexpr raft::Term only_term{1};
}  // namespace

LocalGroup::LocalGroup(SessionId life, raft_group::Send send, const LeaderSetting& setting,
                       raft_group::Now now)
    : life_(life), send_(std::move(send)), replica_(id(), *this, setting) {
  (void)replica_.apply({only_term, last_, raft::EntryKind::no_op});
  replica_.lead(Term(only_term.value), now.wall, now.boot);
}

// A session that began in another life of this node numbers other batches. The end whose catalog is
// behind will hear which life is over.
void LocalGroup::on_message(session::ToHost message, BootTime now) {
  const auto* open = std::get_if<session::Open>(&message.body);
  if (open != nullptr && open->host != life_.incarnation)
    return send({message.session, message.epoch, session::NotLeader{}});
  replica_.on_message(std::move(message), now);
}

// One entry a call, so that the lane can end a long turn.
bool LocalGroup::turn(BootTime now) {
  const bool more = replica_.act(now) || !proposed_.empty() || !read_.empty();
  if (!read_.empty()) replica_.reader()(std::exchange(read_, {}))();
  if (!proposed_.empty()) commit(now);
  return more;
}

raft::ProposeResult LocalGroup::propose(std::shared_ptr<const std::string> entry) {
  last_ = last_.next();
  proposed_.push_back({only_term, last_, raft::EntryKind::command, std::move(entry)});
  return {raft::ProposeOutcome::proposed, last_, only_term, {}};
}

void LocalGroup::commit(BootTime now) {
  for (const raft::Entry& entry : std::exchange(proposed_, {})) {
    const Result<void> done = replica_.apply(entry);
    CHECK(done.has_value(), "own entry {}: {}", entry.index.value, done.error().text);
    if (replica_.names(EntryIndex(entry.index.value))) named_.emplace(entry.index, entry);
  }
  raft_group::IndexRanges dead;
  replica_.on_applied(now, dead);
  for (const raft_group::EntryRange& range : dead.take_below(last_.next().value))
    named_.erase(named_.lower_bound(range.first), named_.upper_bound(range.last));
}

void LocalGroup::read_entries(std::vector<EntryIndex> entries) {
  for (EntryIndex index : entries) {
    storage::ReadEntry& read = read_.emplace_back(raft::Index(index.value));
    if (const auto at = named_.find(read.index); at != named_.end()) read.entry = at->second;
  }
}

}  // namespace warren::queue_group
