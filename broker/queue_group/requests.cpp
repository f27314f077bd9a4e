#include "broker/queue_group/requests.h"

#include <set>
#include <utility>

#include "broker/queue/dispatcher_readers.h"

namespace warren::queue_group {

void Requests::forget(SessionId session) {
  std::erase_if(waiting_, [&](const Waiting& one) { return one.asker.session == session; });
  std::erase_if(consumes_, [&](const auto& one) { return one.second.session == session; });
}

void Requests::serve(BootTime now) {
  std::set<std::pair<SessionId, ConsumerNumber>> unregistered;  // a cancel waits behind its consume
  for (Waiting& one : std::exchange(waiting_, {})) {
    const SessionId session = one.asker.session;
    const Streams::Stream* stream = by_.streams.find(session);
    if (stream == nullptr || !stream->attached || stream->end.epoch() != one.asker.epoch) continue;
    const auto* cancel = std::get_if<CancelRequest>(&one.request);
    const bool behind = cancel != nullptr && unregistered.contains({session, cancel->number});
    if (!behind &&
        std::visit([&](const auto& asked) { return serve(asked, one, now); }, one.request))
      continue;
    if (const auto* consume = std::get_if<ConsumeRequest>(&one.request))
      unregistered.insert({session, consume->consumer.number});
    waiting_.push_back(std::move(one));
  }
}

bool Requests::reply(const Waiting& one, const StreamReply& said) {
  by_.streams.reply(one.asker, said);
  return true;
}

template <typename Reply>
bool Requests::without_queue(const Waiting& one, CatalogIndex index, QueueId queue, Reply said) {
  if (by_.reconciler.is_coming(index, queue)) return false;
  said.error = by_.reconciler.gone(queue);
  return reply(one, said);
}

bool Requests::serve(const ConsumeRequest& request, Waiting& one, BootTime) {
  const queue::Consumer& consumer = request.consumer;
  if (machine_.find(consumer.queue) == nullptr)
    return without_queue(one, request.catalog_index, consumer.queue,
                         queue::ConsumeReply{consumer.number});
  consumes_[{one.asker.session, consumer.number}] = one.asker;
  by_.dispatcher.add_consumer(one.asker.session, consumer);
  return true;
}

void Requests::on_answer(const queue::ConsumeAnswer& answer) {
  const auto asked = consumes_.extract({answer.session, answer.number});
  if (!asked) return;
  queue::ConsumeReply said{answer.number, std::nullopt, answer.next, answer.seniority};
  if (answer.verdict == queue::ConsumeVerdict::queue_gone)
    said.error = Error{ReplyCode::not_found, "no queue"};
  else if (answer.verdict == queue::ConsumeVerdict::exclusive_use)
    said.error = Error{ReplyCode::access_refused, "queue in exclusive use"};
  by_.streams.reply(asked.mapped(), said);
}

// The session gives back what comes before the receipt, and only then says that all is done.
bool Requests::serve(const CancelRequest& request, Waiting& one, BootTime now) {
  const SessionId session = one.asker.session;
  by_.deliveries.forget(session, request.number);
  by_.deliveries.add_receipt(one.asker,
                             by_.dispatcher.cancel_consumer(session, request.number, now));
  return true;
}

bool Requests::serve(const queue::Unseen& request, Waiting& one, BootTime now) {
  by_.dispatcher.take_back(one.asker.session, request, now);
  by_.deliveries.add_receipt(one.asker, request.queue);
  return true;
}

bool Requests::serve(const FetchRequest& request, Waiting& one, BootTime now) {
  queue::GetRequest get = request.get;
  if (machine_.find(get.queue) == nullptr)
    return without_queue(one, request.catalog_index, get.queue, queue::GetReply{get.origin});
  get.origin.tag = one.asker.id.value;  // so its answer finds the request
  by_.dispatcher.get(one.asker.session, get, now);
  return true;
}

void Requests::on_answer(const queue::GetAnswer& answer) {
  const Streams::Stream* stream = by_.streams.find(answer.session);
  if (stream == nullptr) return;
  const session::RequestId id(answer.request.origin.tag);
  if (answer.verdict == queue::GetVerdict::message && answer.handout)
    return by_.deliveries.add(*answer.handout, id, answer.ready_left);
  queue::GetReply said{answer.request.origin};
  if (answer.verdict == queue::GetVerdict::queue_gone)
    said.error = by_.reconciler.gone(answer.request.queue);
  else if (answer.verdict == queue::GetVerdict::locked)
    said.error =
        Error{ReplyCode::resource_locked, "cannot obtain access to locked queue" +
                                              by_.reconciler.name_of(answer.request.queue) +
                                              ". basic.get operations are not supported by quorum "
                                              "queues with single active consumer"};
  by_.streams.reply({answer.session, stream->end.epoch(), id}, said);
}

bool Requests::serve(const CountsRequest& request, Waiting& one, BootTime now) {
  if (machine_.find(request.queue) == nullptr)
    return without_queue(one, request.catalog_index, request.queue,
                         CountsReply{{.queue = request.queue}});
  const CountsReply said{by_.dispatcher.counts(request.queue)};
  by_.dispatcher.on_declared(request.queue, now);
  return reply(one, said);
}

bool Requests::serve(const PartRequest& request, Waiting& one, BootTime) {
  by_.readings.read_part(one.asker, request.part);
  return true;
}

bool Requests::serve(const BrowseRequest& request, Waiting& one, BootTime) {
  const queue::QueueRecord* record = machine_.find(request.queue);
  if (record == nullptr)
    return without_queue(one, request.catalog_index, request.queue, BrowseReply());
  by_.readings.read_page(one.asker, *record, request.from);
  return true;
}

bool Requests::serve(const TakenRequest& request, Waiting& one, BootTime) {
  by_.dispatcher.on_taken(one.asker.session, request.number, request.messages);
  return reply(one, CancelReply());
}

bool Requests::serve(const PrefetchRequest& request, Waiting& one, BootTime) {
  by_.dispatcher.set_prefetch(one.asker.session, request.number, request.prefetch);
  return reply(one, CancelReply());
}

bool Requests::serve(const ReadRequest& request, Waiting& one, BootTime) {
  queue::Dispatcher::Readers readers = by_.dispatcher.readers();
  if (request.cancelled)
    readers.acknowledge_late(*request.cancelled, request.through);
  else
    readers.acknowledge(one.asker.session, request.number, request.acknowledged, request.through);
  return reply(one, CancelReply());
}

// A reset waits until its entry is applied. Under a new leader it first waits until the readers
// have had the time to come back: they must be found reading.
bool Requests::serve(const OffsetsRequest& request, Waiting& one, BootTime now) {
  const queue::QueueRecord* record = machine_.find(request.queue);
  if (record == nullptr)
    return without_queue(one, request.catalog_index, request.queue, OffsetsReply());
  if (!record->stream)
    return reply(
        one,
        OffsetsReply{{}, Error{ReplyCode::precondition_failed, "only streams have such offsets"}});
  queue::Dispatcher::Readers readers = by_.dispatcher.readers();
  if (!request.reset) return reply(one, OffsetsReply{readers.offsets(*record)});
  if (!one.reset) {
    if (now < grace_ends_) return false;
    const auto asked = readers.reset(*record, *request.reset);
    if (!asked) return reply(one, OffsetsReply{{}, asked.error()});
    one.reset = *asked;
  }
  if (record->stream->resets() < one.reset->number) return false;
  return reply(one, OffsetsReply{{{request.reset->consumer, one.reset->next}}, {}});
}

}  // namespace warren::queue_group
