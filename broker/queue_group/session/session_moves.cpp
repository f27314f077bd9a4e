#include "broker/queue_group/session/session_moves.h"

#include <utility>
#include <vector>

namespace warren::queue_group {

void SessionMoves::park(QueueId queue, std::function<void(ParkedQueue)> done) {
  parking_[queue] = {++last_number_, std::move(done)};
}

SessionMoves::Parking* SessionMoves::find(QueueId queue, std::uint64_t number) {
  const auto found = parking_.find(queue);
  return found != parking_.end() && found->second.number == number ? &found->second : nullptr;
}

// The leader answers an Unseen behind all its earlier deliveries of that queue.
void SessionMoves::turn(BootTime now) {
  if (stream_.phase() == session::ClientStream::Phase::ended) parking_.clear();
  for (auto& [queue, parking] : parking_) {
    if (parking.is_asking || requests_.waits_for(queue)) continue;
    parking.is_asking = true;
    const auto replied = [this, id = queue, number = parking.number](
                             const Result<StreamReply>& reply, bool late, BootTime then) {
      Parking* current = late ? nullptr : find(id, number);
      if (current == nullptr) return;
      current->is_asking = reply.has_value();
      if (reply) locate(id, number, then);
    };
    requests_.ask(queue::Unseen{queue, {}, {}}, replied, now);
  }
}

void SessionMoves::locate(QueueId queue, std::uint64_t number, BootTime now) {
  std::vector<MessagePlace> wanted;
  for (const MovedHolding& holding : holdings_.of_queue(queue))
    wanted.push_back({Ordinal(), holding.message});
  if (wanted.empty()) return finish_parking(queue, {});
  const auto replied = [this, queue, number](Result<StreamReply> reply, bool late, BootTime) {
    Parking* current = late ? nullptr : find(queue, number);
    if (current == nullptr) return;
    current->is_asking = false;
    const auto answer = reply_as<MoveReply>(std::move(reply));
    if (!answer || !answer->answer) return;
    if (auto places = decode_places(answer->answer->view()))
      finish_parking(queue, *std::move(places));
  };
  requests_.ask(MoveRequest{CatalogIndex(), MoveQuestion::find_by_id, queue, encode_places(wanted)},
                replied, now);
}

void SessionMoves::finish_parking(QueueId queue, std::vector<MessagePlace> messages) {
  ParkedQueue parked{consumers_.of_queue(queue), {}, std::move(messages)};
  for (const queue::Consumer& consumer : parked.consumers)
    parked.keys.insert(consumer.channel);
  for (const MovedHolding& holding : holdings_.of_queue(queue))
    parked.keys.insert(holding.channel);
  consumers_.park(queue);
  parking_.extract(queue).mapped().done(std::move(parked));
}

// A new attach brings back the answers that were ignored.
void SessionMoves::unpark(QueueId queue) {
  parking_.erase(queue);
  if (consumers_.unpark(queue)) stream_.disconnect(NodeId());
}

QueueHandover SessionMoves::hand_over(QueueId queue, const std::map<MessageId, MessageId>& new_ids,
                                      BootTime now) {
  parking_.erase(queue);
  consumers_.unpark(queue);
  QueueHandover handover{{}, queue, consumers_.of_queue(queue), {}};
  for (const queue::Consumer& consumer : handover.consumers)
    consumers_.release(consumer.number, now);
  for (MovedHolding holding : holdings_.of_queue(queue)) {
    holdings_.take(queue, holding.known);
    const auto moved = new_ids.find(holding.message);
    if (moved == new_ids.end()) {
      consumers_.report_refused({holding.channel, queue, {holding.known}});
      continue;
    }
    holding.message = moved->second;
    handover.holdings.push_back(holding);
  }
  return handover;
}

// If the stream is replaced before the answer, its attach carries these claims, and no batch is
// made until that is answered.
void SessionMoves::take_over(const QueueHandover& handover, std::function<void()> done,
                             BootTime now) {
  const QueueId queue = handover.queue;
  const auto finish = [this, queue, done = std::move(done)](BootTime then) {
    commands_.submit_silently(queue::MoveStep{{}, queue::MoveAction::claimed, queue}, then);
    done();
  };
  if (handover.consumers.empty() && handover.holdings.empty()) return finish(now);
  for (const queue::Consumer& consumer : handover.consumers)
    consumers_.adopt(consumer);
  holdings_.adopt(queue, handover.holdings);
  const auto replied = [this, finish](Result<StreamReply> reply, bool late, BootTime then) {
    if (late) return;
    const auto answer = reply_as<MoveReply>(std::move(reply));
    const auto claimed = decode_claim_reply(answer ? answer->answer.value_or(Bytes()) : Bytes());
    if (claimed)
      consumers_.on_attached(*claimed, then);
    else if (stream_.phase() == session::ClientStream::Phase::flowing)
      stream_.disconnect(NodeId());
    finish(then);
  };
  requests_.ask(MoveRequest{CatalogIndex(), MoveQuestion::claim, queue, consumers_.claims(queue)},
                replied, now);
}

}  // namespace warren::queue_group
