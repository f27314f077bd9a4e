#include "broker/queue/moves/move_table.h"

#include <algorithm>
#include <utility>

namespace warren::queue {

Outcome MoveTable::apply(const MoveStep& step, SessionId session, Effects& effects) {
  if (step.action == MoveAction::claimed) {
    on_lapsed(session, step.queue, effects);
    return {};
  }
  if (step.action == MoveAction::resume) {
    const auto paused = paused_.find(step.queue);
    if (paused != paused_.end() && paused->second == step.epoch) paused_.erase(paused);
  } else if (!queues_.takes_messages(step.queue)) {
    return {OutcomeCode::queue_gone, 0};
  } else if (step.action == MoveAction::pause) {
    paused_[step.queue] = std::max(paused_[step.queue], step.epoch);
  }
  effects.moves.push_back({step.action, step.queue, session, step.epoch});
  return {};
}

void MoveTable::on_arrived(QueueId queue, std::vector<SessionId> sessions, Term seniority_base) {
  seniority_bases_[queue] = seniority_base;
  if (!sessions.empty()) unclaimed_[queue] = std::move(sessions);
}

void MoveTable::on_lapsed(SessionId session, QueueId queue, Effects& effects) {
  const auto waiting = unclaimed_.find(queue);
  if (waiting == unclaimed_.end() || std::erase(waiting->second, session) == 0) return;
  if (waiting->second.empty()) unclaimed_.erase(waiting);
  effects.moves.push_back({MoveAction::claimed, queue, session});
}

void MoveTable::on_ended(SessionId ended, Effects& effects) {
  const auto unclaimed = unclaimed_;
  for (const auto& [queue, sessions] : unclaimed)
    for (SessionId session : sessions)
      if (session.node == ended.node && session <= ended) on_lapsed(session, queue, effects);
}

void MoveTable::erase(QueueId queue) {
  paused_.erase(queue);
  unclaimed_.erase(queue);
  seniority_bases_.erase(queue);
}

Term MoveTable::seniority_base(QueueId queue) const {
  const auto found = seniority_bases_.find(queue);
  return found == seniority_bases_.end() ? Term() : found->second;
}

// The paused queues, each with its epoch. Then the queues that have arrived, each with its
// seniority base and the sessions that it waits for.
void MoveTable::encode(ByteWriter& out) const {
  out.varint(paused_.size());
  for (const auto& [queue, epoch] : paused_) {
    out.varint(queue.value);
    out.varint(epoch.value);
  }
  out.varint(seniority_bases_.size());
  for (const auto& [queue, base] : seniority_bases_) {
    out.varint(queue.value);
    out.varint(base.value);
    const auto waiting = unclaimed_.find(queue);
    out.varint(waiting == unclaimed_.end() ? 0 : waiting->second.size());
    if (waiting == unclaimed_.end()) continue;
    for (SessionId session : waiting->second) {
      out.varint(session.node.value);
      out.varint(session.incarnation.value);
    }
  }
}

bool MoveTable::decode(ByteReader& in) {
  for (std::uint64_t left = in.varint(); left > 0 && in.ok(); --left) {
    const QueueId queue(in.varint());
    paused_[queue] = CatalogIndex(in.varint());
  }
  for (std::uint64_t left = in.varint(); left > 0 && in.ok(); --left) {
    const QueueId queue(in.varint());
    seniority_bases_[queue] = Term(in.varint());
    for (std::uint64_t sessions = in.varint(); sessions > 0 && in.ok(); --sessions)
      unclaimed_[queue].push_back(
          {NodeId(static_cast<std::uint32_t>(in.varint())), Incarnation(in.varint())});
  }
  return in.ok();
}

}  // namespace warren::queue
