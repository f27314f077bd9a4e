#include "broker/queue_group/moves/leader_moves.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>
#include <vector>

namespace warren::queue_group {

namespace {

// In bytes per second. The groups that have moves share it.
constexpr std::uint64_t cluster_copy_rate = 64u << 20;
constexpr Milliseconds chore_interval{500};
// A backup reads the groups one after another, so a move waits this long after each read.
constexpr Milliseconds backup_read_gap{5000};

MessagePlace place_of_message(const queue::Machine& machine, const queue::Message& message) {
  MessagePlace place{message.ordinal, message.id};
  if (const auto* parts = machine.large_bodies().parts_of(message.id))
    for (const queue::BodyPart& part : *parts)
      place.parts.push_back(part.at);
  // A node may drop a large body that it cannot write yet, and fetch it like a part.
  if (message.size > max_inline_part_bytes) place.parts.push_back(message.id);
  return place;
}

}  // namespace

void LeaderMoves::on_applied(const queue::Effects& effects) {
  has_changed_ |= !effects.moves.empty() || (!effects.removed.empty() && !chores_.empty());
  for (const queue::MoveNotice& notice : effects.moves) {
    const auto mover = movers_.find(notice.queue);
    if (mover != movers_.end() &&
        (notice.action == queue::MoveAction::drained || notice.action == queue::MoveAction::busy))
      mover->second.on_notice(notice);
  }
}

void LeaderMoves::on_result(const MoveWork::Id& id, const Result<queue::Outcome>& result,
                            BootTime now) {
  const auto mover = movers_.find(id.queue);
  if (id.term != context_.term || mover == movers_.end()) return;
  mover->second.on_result(id.number, result, now);
  has_changed_ |= mover->second.is_resting();
}

void LeaderMoves::turn(BootTime now) {
  context_.entries.throttle().tick(now);
  if (has_changed_ || catalog().index() != reconciled_at_ || deadline_ <= now) reconcile(now);
  if (movers_.empty()) return;
  run_mover(now);
  if (has_changed_) reconcile(now);
}

BootTime LeaderMoves::next_deadline() const {
  const auto active = movers_.find(active_);
  const bool works = active != movers_.end() && !active->second.is_resting();
  BootTime next = std::min(deadline_, context_.entries.throttle().next_deadline());
  if (works) return std::min(next, active->second.next_deadline());
  for (const auto& [queue, mover] : movers_)
    next = std::min(next, mover.next_deadline());
  return next;
}

void LeaderMoves::end() {
  if (const auto active = movers_.find(active_); active != movers_.end())
    active->second.rest({}, Milliseconds(0), BootTime(0));
}

// The movers take turns whenever one has to rest.
void LeaderMoves::run_mover(BootTime now) {
  auto mover = movers_.find(active_);
  if (mover == movers_.end() || mover->second.is_resting()) {
    const auto is_ready = [now](const auto& item) { return item.second.next_deadline() <= now; };
    mover = std::find_if(movers_.upper_bound(active_), movers_.end(), is_ready);
    if (mover == movers_.end()) mover = std::ranges::find_if(movers_, is_ready);
    if (mover == movers_.end()) return;
    active_ = mover->first;
  }
  const bool held_letters = mover->second.holds_dead_letters();
  mover->second.turn(*catalog().moves().find(active_), rate_, now);
  has_changed_ |= held_letters != mover->second.holds_dead_letters();
}

bool LeaderMoves::is_here(QueueId queue) const {
  const catalog::QueueInfo* info = catalog().queue(queue);
  return info != nullptr && info->group == context_.group.id;
}

void LeaderMoves::reconcile(BootTime now) {
  has_changed_ = false;
  reconciled_at_ = catalog().index();
  deadline_ = never;
  Chores before = std::exchange(chores_, {});
  follow_moves(before, now);
  if (context_.reconciler.may_resolve(CatalogIndex())) {
    reconcile_paused(before, now);
    reconcile_copies(before, now);
  }
  hold_dead_letters();
}

// Keeps the chore open. Its command may get lost, so it is repeated until the chore is done.
bool LeaderMoves::is_due(QueueId queue, Chore chore, Chores& before, BootTime now) {
  // Removing a long queue takes time, so it waits until the pause is over.
  const BootTime first = chore == Chore::remove ? now + chore_interval : now;
  BootTime due = before.try_emplace({queue, chore}, first).first->second;
  const bool is_now = due <= now;
  if (is_now) due = chore == Chore::remove ? never : now + chore_interval;
  chores_[{queue, chore}] = due;
  deadline_ = std::min(deadline_, due);
  return is_now;
}

void LeaderMoves::follow_moves(Chores& before, BootTime now) {
  for (auto at = movers_.begin(); at != movers_.end();) {
    const catalog::QueueMove* move = catalog().moves().find(at->first);
    if (move != nullptr && move->began == at->second.move().began) {
      ++at;
      continue;
    }
    at->second.rest({}, Milliseconds(0), now);
    at = movers_.erase(at);
  }
  std::set<GroupId> sources;
  catalog().moves().for_each([&](const catalog::QueueMove& move) {
    sources.insert(catalog().queue(move.id)->group);
    if (!is_here(move.id)) return;
    const QueueMover& mover = movers_.try_emplace(move.id, context_, move).first->second;
    if (move.is_switching() && !mover.owns_switch(move) &&
        is_due(move.id, Chore::abort, before, now))
      context_.define(move.id, move.epoch, catalog::SwitchStep::abort);
  });
  rate_ = cluster_copy_rate / std::max<std::size_t>(sources.size(), 1);
}

// The removal is requested only once in a term: a second one could hit the queue after its return.
void LeaderMoves::reconcile_paused(Chores& before, BootTime now) {
  for (const auto& [queue, epoch] : context_.group.machine().moves().paused()) {
    const catalog::QueueMove* move = catalog().moves().find(queue);
    // A switch to this group begins only after the removal. So the queue has returned, this catalog
    // lacks the end of that switch, and the pause is a late one from an earlier move.
    const bool is_undecided = move != nullptr && move->is_switching() &&
                              (is_here(queue) || move->target == context_.group.id);
    if (catalog().index() < epoch || is_undecided) continue;
    if (!is_here(queue)) {
      if (is_due(queue, Chore::remove, before, now)) context_.reconciler.remove(queue);
    } else if (is_due(queue, Chore::resume, before, now)) {
      context_.submit(queue, context_.group.id,
                      {queue::MoveStep{{}, queue::MoveAction::resume, queue, epoch}});
    }
  }
}

void LeaderMoves::reconcile_copies(Chores& before, BootTime now) {
  const queue::Machine& machine = context_.group.machine();
  for (const auto& [queue, copy] : machine.copies().all()) {
    const catalog::QueueMove* move = catalog().moves().find(queue);
    if (catalog().index() < copy.epoch || (move != nullptr && move->target == context_.group.id))
      continue;
    if (is_here(queue) && machine.find(queue) == nullptr)
      context_.reconciler.is_coming(copy.epoch, queue);
    else if (is_due(queue, Chore::discard, before, now))
      context_.submit(queue, context_.group.id,
                      {queue::MoveStep{{}, queue::MoveAction::discard, queue, catalog().index()}});
  }
}

// A dead letter that left during a switch would be sent again by the target.
void LeaderMoves::hold_dead_letters() {
  std::set<QueueId> held;
  for (const auto& [queue, epoch] : context_.group.machine().moves().paused())
    held.insert(queue);
  for (const auto& [queue, mover] : movers_)
    if (mover.holds_dead_letters()) held.insert(queue);
  for (const QueueId queue : held)
    context_.letters.hold(queue);
  for (const QueueId queue : std::exchange(held_letters_, held))
    if (!held.contains(queue)) context_.letters.release(queue);
}

bool LeaderMoves::admit_backup(BootTime now) {
  context_.backup_active_until = now + backup_read_gap;
  const queue::Machine& machine = context_.group.machine();
  const auto has_left = [this](const auto& paused) {
    return catalog().index() >= paused.second && !is_here(paused.first);
  };
  const auto is_missing = [this](const auto& copy) {
    return copy.second.is_complete && is_here(copy.first);
  };
  return std::ranges::none_of(machine.moves().paused(), has_left) &&
         std::ranges::none_of(machine.copies().all(), is_missing);
}

MoveProgress LeaderMoves::progress_of(QueueId queue) const {
  const auto mover = movers_.find(queue);
  if (mover == movers_.end()) return {};
  MoveProgress progress = mover->second.progress();
  if (queue != active_ && progress.waiting_for.empty())
    progress.waiting_for = fmt::format("other moves from group {}", context_.group.id);
  return progress;
}

std::optional<Bytes> LeaderMoves::answer(const MoveRequest& request) const {
  if (request.question == MoveQuestion::progress) return progress_of(request.queue).encode();
  const auto wanted = decode_places(request.payload.view());
  if (!wanted) return std::nullopt;
  const queue::Machine& machine = context_.group.machine();
  std::vector<MessagePlace> found;
  if (const queue::QueueRecord* record = machine.find(request.queue))
    for (const MessagePlace& place : *wanted)
      if (const auto message = request.question == MoveQuestion::find_by_id
                                   ? record->messages.find(place.id)
                                   : record->messages.find(place.ordinal))
        found.push_back(place_of_message(machine, *message));
  return encode_places(found);
}

}  // namespace warren::queue_group
