// Requests of the streams: to the dispatcher, behind what they have to wait for.
#include <utility>

#include "broker/queue/dispatcher_readers.h"
#include "broker/queue_group/queue_host_stream.h"

namespace warren::replica {

void QueueHost::serve_requests(BootTime now) {
  std::vector<WaitingRequest> kept;
  std::set<std::pair<SessionId, ConsumerNumber>> waiting;  // consumers that are not registered yet
  for (WaitingRequest& request : std::exchange(requests_, {})) {
    Stream* stream = find_stream(request.session);
    if (stream == nullptr || !stream->attached || stream->stream.epoch() != request.epoch) continue;
    const auto* cancel = std::get_if<CancelRequest>(&request.request);
    bool behind = cancel != nullptr && waiting.contains({request.session, cancel->number});
    if (!behind && serve(request, *stream, now)) continue;
    if (const auto* consume = std::get_if<ConsumeRequest>(&request.request))
      waiting.insert({request.session, consume->consumer.number});
    kept.push_back(std::move(request));
  }
  requests_ = std::move(kept);
}

QueueHost::Presence QueueHost::presence(CatalogIndex catalog_index, QueueId queue) {
  if (state_.machine().find(queue) != nullptr) return Presence::here;
  if (!may_resolve(catalog_index)) return Presence::coming;
  const catalog::QueueInfo* info = catalog_->queue(queue);
  if (info == nullptr || info->group != group_ || state_.machine().was_removed(queue))
    return Presence::gone;
  if (!creating_.contains(queue)) to_create_.insert(queue);
  return Presence::coming;
}

Error QueueHost::queue_gone(QueueId queue) const {
  const catalog::QueueInfo* info = catalog_->queue(queue);
  if (info == nullptr) return {ReplyCode::not_found, "no queue"};
  return {ReplyCode::not_found, "no queue '" + info->name + "' in vhost '" + info->vhost + "'"};
}

void QueueHost::reply(Stream& stream, session::StreamEpoch epoch, session::RequestId id,
                      const StreamReply& reply) {
  const bool any_order = std::holds_alternative<PartReply>(reply);
  stream.stream.reply(epoch, id, encode_reply(reply), any_order);
}

// What it answers with no more than a receipt. False: something else is asked.
bool QueueHost::tell_dispatcher(SessionId session, const StreamRequest& request) {
  if (const auto* taken = std::get_if<TakenRequest>(&request))
    dispatcher_.on_taken(session, taken->number, taken->messages);
  else if (const auto* changed = std::get_if<PrefetchRequest>(&request))
    dispatcher_.set_prefetch(session, changed->number, changed->prefetch);
  else if (const auto* read = std::get_if<ReadRequest>(&request); read == nullptr)
    return false;
  else if (read->cancelled)
    dispatcher_.readers().acknowledge_late(*read->cancelled, read->through);
  else
    dispatcher_.readers().acknowledge(session, read->number, read->acknowledged, read->through);
  return true;
}

// A reset waits until its entry is applied; and, under a new leader, until those who read have had
// the time to come back: they must be found reading.
bool QueueHost::serve_offsets(WaitingRequest& waiting, Stream& stream, BootTime now) {
  const auto& request = std::get<OffsetsRequest>(waiting.request);
  const auto answer = [&](const OffsetsReply& said) {
    reply(stream, waiting.epoch, waiting.id, said);
    return true;
  };
  const Presence where = presence(request.catalog_index, request.queue);
  if (where == Presence::coming) return false;
  if (where == Presence::gone) return answer({{}, queue_gone(request.queue)});
  const queue::QueueRecord& record = *state_.machine().find(request.queue);
  if (!record.stream)
    return answer({{}, Error{ReplyCode::precondition_failed, "only streams have such offsets"}});
  queue::Dispatcher::Readers readers = dispatcher_.readers();
  if (!request.reset) return answer({readers.offsets(record), {}});
  if (!waiting.reset) {
    if (now < clock_.began + config_.dispatcher.attach_grace) return false;
    const auto asked = readers.reset(record, *request.reset);
    if (!asked) return answer({{}, asked.error()});
    waiting.reset = *asked;
  }
  if (record.stream->resets() < waiting.reset->number) return false;
  return answer({{{request.reset->consumer, waiting.reset->next}}, {}});
}

// False: it has to wait for the catalog, or for its queue's first entry.
bool QueueHost::serve(WaitingRequest& waiting, Stream& stream, BootTime now) {
  SessionId session = waiting.session;
  // Behind what the queue handed out already: the client gives that back before it says that all is
  // done. (Of a stream nothing goes back.)
  const auto receipt_behind = [&](QueueId queue) {
    stream.outbox.push({queue, {}}, CameFrom::log, {.get = waiting.id, .receipt = true});
    return true;
  };
  if (tell_dispatcher(session, waiting.request)) {
    reply(stream, waiting.epoch, waiting.id, CancelReply{});
    return true;
  }
  if (const auto* cancel = std::get_if<CancelRequest>(&waiting.request)) {
    stream.filters.forget(cancel->number);
    return receipt_behind(dispatcher_.cancel_consumer(session, cancel->number, now));
  }
  if (const auto* consume = std::get_if<ConsumeRequest>(&waiting.request)) {
    Presence where = presence(consume->catalog_index, consume->consumer.queue);
    if (where == Presence::coming) return false;
    if (where == Presence::gone) {
      reply(stream, waiting.epoch, waiting.id,
            queue::ConsumeReply{consume->consumer.number, queue_gone(consume->consumer.queue), {}});
      return true;
    }
    stream.consumes[consume->consumer.number] = waiting.id;
    dispatcher_.add_consumer(session, consume->consumer);
    return true;
  }
  if (const auto* fetch = std::get_if<FetchRequest>(&waiting.request)) {
    Presence where = presence(fetch->catalog_index, fetch->get.queue);
    if (where == Presence::coming) return false;
    queue::GetRequest request = fetch->get;
    if (where == Presence::gone) {
      reply(stream, waiting.epoch, waiting.id,
            queue::GetReply{request.origin, std::nullopt, 0, queue_gone(request.queue)});
      return true;
    }
    request.origin.tag = waiting.id.value;  // how its answer finds the request
    dispatcher_.get(session, request, now);
    return true;
  }
  if (const auto* part = std::get_if<PartRequest>(&waiting.request)) {
    serve_part(waiting, *part);
    return true;
  }
  if (const auto* browse = std::get_if<BrowseRequest>(&waiting.request))
    return serve_browse(waiting, *browse);
  if (std::holds_alternative<OffsetsRequest>(waiting.request))
    return serve_offsets(waiting, stream, now);
  if (const auto* unseen = std::get_if<queue::Unseen>(&waiting.request)) {
    dispatcher_.take_back(session, *unseen, now);
    return receipt_behind(unseen->queue);
  }
  const auto& counts = std::get<CountsRequest>(waiting.request);
  Presence where = presence(counts.catalog_index, counts.queue);
  if (where == Presence::coming) return false;
  CountsReply answer;
  answer.counts.queue = counts.queue;
  if (where == Presence::gone)
    answer.error = queue_gone(counts.queue);
  else {
    answer.counts = dispatcher_.counts(counts.queue);
    dispatcher_.on_declared(counts.queue, now);
  }
  reply(stream, waiting.epoch, waiting.id, answer);
  return true;
}

}  // namespace warren::replica
