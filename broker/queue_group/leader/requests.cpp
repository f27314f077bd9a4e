#include "broker/queue_group/leader/requests.h"

#include <algorithm>
#include <set>
#include <utility>

#include "broker/catalog/level_features.h"
#include "broker/queue/stream/committed_rows.h"
#include "broker/queue/stream/stream_readers.h"
#include "broker/queue/stream/stream_rows.h"
#include "broker/queue_group/moves/leader_moves.h"

namespace warren::queue_group {

namespace {

// Clients specify wall-clock time, but a stream queue records the group's replicated time.
void to_group_time(queue::StreamReading& reading, const queue::QueueRecord& stream,
                   const raft_group::Ports& group) {
  if (reading.from != queue::StreamPoint::time) return;
  const raft_group::WallOffset offset{group.wall_offset().ms,
                                      &queue::omitted_standstills(stream, group.standstills())};
  reading.at = offset.to_group(Stamp(reading.at)).value;
}

}  // namespace

void Requests::forget(SessionId session) {
  std::erase_if(waiting_, [&](const Waiting& one) { return one.requester.session == session; });
  std::erase_if(consumes_, [&](const auto& one) { return one.second.session == session; });
  std::erase_if(links_, [&](const auto& one) { return one.first.first == session; });
  std::erase_if(pulls_, [&](const auto& one) { return one.first.first == session; });
}

void Requests::serve(BootTime now) {
  // Consumers whose consume request is still waiting. Their cancel must not overtake it.
  std::set<std::pair<SessionId, ConsumerNumber>> unregistered;
  for (Waiting& one : std::exchange(waiting_, {})) {
    const SessionId session = one.requester.session;
    const SessionStreams::Stream* stream = by_.streams.find(session);
    if (stream == nullptr || !stream->attached || stream->end.epoch() != one.requester.epoch)
      continue;
    const auto* cancel = std::get_if<CancelRequest>(&one.request);
    const bool behind = cancel != nullptr && unregistered.contains({session, cancel->number});
    if (!behind &&
        std::visit([&](const auto& asked) { return serve(asked, one, now); }, one.request))
      continue;
    if (const auto* consume = std::get_if<ConsumeRequest>(&one.request))
      unregistered.insert({session, consume->consumer.number});
    waiting_.push_back(std::move(one));
  }
  if (!lead_checks_.empty()) confirm_lead();
}

// One round of heartbeats serves all checks of a turn.
void Requests::confirm_lead() {
  ports_.confirm_lead(
      [this, alive = std::weak_ptr(alive_), askers = std::exchange(lead_checks_, {})](bool leads) {
        if (alive.expired()) return;
        for (const Requester& asker : askers)
          by_.streams.reply(asker, leads ? PartReply{Bytes(std::string("led"))} : PartReply());
        by_.wake();
      });
}

bool Requests::has_work() const {
  return std::ranges::any_of(
      waiting_, [this](const Waiting& one) { return !one.renewal || is_committed(*one.renewal); });
}

// A request that restarts x-expires is answered only when the next leader would know of it.
bool Requests::waits_for_renewal(Waiting& one, QueueId queue) {
  if (!one.renewal) one.renewal = {queue, by_.dispatcher.expiry().requested_use(queue)};
  return !is_committed(*one.renewal);
}

// Without a time in the record, the next leader starts the count anew.
bool Requests::is_committed(const queue::UseFact& renewal) const {
  const queue::QueueRecord* record = machine_.find(renewal.queue);
  return record == nullptr || !record->unused_since || record->unused_since >= renewal.unused_since;
}

bool Requests::reply(const Waiting& one, const StreamReply& response) {
  by_.streams.reply(one.requester, response);
  return true;
}

template <typename Reply>
bool Requests::without_queue(const Waiting& one, CatalogIndex index, QueueId queue,
                             Reply response) {
  if (by_.reconciler.is_coming(index, queue)) return false;
  response.error = by_.reconciler.gone(queue);
  return reply(one, response);
}

bool Requests::serve(const ConsumeRequest& request, Waiting& one, BootTime) {
  queue::Consumer consumer = request.consumer;
  if (machine_.find(consumer.queue) == nullptr)
    return without_queue(one, request.catalog_index, consumer.queue,
                         queue::ConsumeReply{consumer.number});
  consumes_[{one.requester.session, consumer.number}] = one.requester;
  if (consumer.reading) to_group_time(*consumer.reading, *machine_.find(consumer.queue), ports_);
  by_.dispatcher.add_consumer(one.requester.session, consumer);
  return true;
}

void Requests::on_answer(const queue::ConsumeAnswer& answer) {
  const auto asked = consumes_.extract({answer.session, answer.number});
  if (!asked) return;
  queue::ConsumeReply response{answer.number, std::nullopt, answer.next, answer.seniority};
  if (answer.verdict == queue::ConsumeVerdict::queue_gone)
    response.error = Error{ReplyCode::not_found, "no queue"};
  else if (answer.verdict == queue::ConsumeVerdict::exclusive_use)
    response.error = Error{ReplyCode::access_refused, "queue in exclusive use"};
  by_.streams.reply(asked.mapped(), response);
}

// The session returns the deliveries that arrive before the receipt, and only then reports the
// cancel as complete.
bool Requests::serve(const CancelRequest& request, Waiting& one, BootTime now) {
  const SessionId session = one.requester.session;
  by_.deliveries.forget(session, request.number);
  on_answer(queue::PermitAnswer{session, request.number, {}});
  by_.deliveries.add_receipt(one.requester,
                             by_.dispatcher.cancel_consumer(session, request.number, now));
  return true;
}

bool Requests::serve(const queue::Unseen& request, Waiting& one, BootTime now) {
  by_.dispatcher.take_back(one.requester.session, request, now);
  by_.deliveries.add_receipt(one.requester, request.queue);
  return true;
}

bool Requests::serve(const FetchRequest& request, Waiting& one, BootTime now) {
  queue::GetRequest get = request.get;
  if (machine_.find(get.queue) == nullptr)
    return without_queue(one, request.catalog_index, get.queue, queue::GetReply{get.origin});
  by_.dispatcher.expiry().on_used(get.queue, now);
  if (waits_for_renewal(one, get.queue)) return false;
  get.origin.tag = one.requester.id.value;  // matches the dispatcher's answer to the request
  by_.dispatcher.get(one.requester.session, get, now);
  return true;
}

void Requests::on_answer(const queue::GetAnswer& answer) {
  const SessionStreams::Stream* stream = by_.streams.find(answer.session);
  if (stream == nullptr) return;
  const session::RequestId id(answer.request.origin.tag);
  if (answer.verdict == queue::GetVerdict::message && answer.handout)
    return by_.deliveries.add(*answer.handout, id, answer.ready_left);
  queue::GetReply response{answer.request.origin};
  if (answer.verdict == queue::GetVerdict::queue_gone)
    response.error = by_.reconciler.gone(answer.request.queue);
  else if (answer.verdict == queue::GetVerdict::locked)
    response.error =
        Error{ReplyCode::resource_locked, "cannot obtain access to locked queue" +
                                              by_.reconciler.name_of(answer.request.queue) +
                                              ". basic.get operations are not supported by quorum "
                                              "queues with single active consumer"};
  by_.streams.reply({answer.session, stream->end.epoch(), id}, response);
}

bool Requests::serve(const CountsRequest& request, Waiting& one, BootTime now) {
  if (machine_.find(request.queue) == nullptr)
    return without_queue(one, request.catalog_index, request.queue,
                         CountsReply{{.queue = request.queue}});
  if (request.awaits_pause && !is_pause_in_effect(request, now)) return false;
  const queue::QueueRecord& record = *machine_.find(request.queue);
  queue::QueueCounts counts = by_.dispatcher.counts(request.queue);
  // A client, such as a shovel, may wait for this many messages, so none of them may be aborted.
  if (record.stream) counts.ready -= queue::unstable_records(record);
  if (request.awaits_pause) return reply(one, CountsReply{counts});
  const queue::DeletionState deletion = by_.dispatcher.on_declared(request.queue, now);
  if (deletion == queue::DeletionState::begun &&
      by_.reconciler.snapshot().allows(catalog::redeclaration_level))
    return reply(one, CountsReply{{.queue = request.queue}, by_.reconciler.gone(request.queue)});
  if (waits_for_renewal(one, request.queue)) return false;
  // Without a consumer, the client would conclude that the queue has never had one, and will stay.
  if (deletion != queue::DeletionState::none && record.settings->auto_delete) counts.consumers = 1;
  return reply(one, CountsReply{counts});
}

// The previous leader may deliver until its lease ends, which is within the attach grace period.
bool Requests::is_pause_in_effect(const CountsRequest& request, BootTime now) const {
  if (!by_.reconciler.may_resolve(request.catalog_index)) return false;
  const catalog::QueueInfo* info = by_.reconciler.snapshot().queue(request.queue);
  const queue::QueueRecord& record = *machine_.find(request.queue);
  if (info == nullptr || record.sealed) return true;
  if (!info->pause) return !record.settings->is_paused();
  return record.settings->paused_at == info->pause->index &&
         (is_local(info->group) || now >= grace_ends_) && !by_.deliveries.has_unsent(record.id);
}

bool Requests::serve(const PartRequest& request, Waiting& one, BootTime) {
  by_.browser.read_part(one.requester, request.part);
  return true;
}

bool Requests::serve(const BrowseRequest& request, Waiting& one, BootTime) {
  const queue::QueueRecord* record = machine_.find(request.queue);
  if (record == nullptr)
    return without_queue(one, request.catalog_index, request.queue, BrowseReply());
  by_.browser.read_page(one.requester, *record, request);
  return true;
}

bool Requests::serve(const ScanRequest& request, Waiting& one, BootTime) {
  const queue::QueueRecord* record = machine_.find(request.queue);
  if (record == nullptr)
    return without_queue(one, request.catalog_index, request.queue, ScanReply());
  by_.scanner.read_page(one.requester, *record, request);
  return true;
}

// An answer also tells the backup that this leader knows of its pause of transfers.
bool Requests::serve(const BackupRequest& request, Waiting& one, BootTime now) {
  if (!by_.reconciler.may_resolve(request.catalog_index) || !by_.moves.admit_backup(now))
    return false;
  by_.backup.read(one.requester, request.read.view());
  return true;
}

// A queue that has moved here is installed first, like one that is created on first use.
bool Requests::serve(const MoveRequest& request, Waiting& one, BootTime now) {
  if (!by_.reconciler.may_resolve(request.catalog_index) ||
      (machine_.find(request.queue) == nullptr &&
       by_.reconciler.is_coming(request.catalog_index, request.queue)))
    return false;
  if (request.question != MoveQuestion::claim)
    return reply(one, MoveReply{by_.moves.answer(request)});
  const auto claims = decode_claims(request.payload);
  if (!claims) return reply(one, MoveReply());
  return reply(one, MoveReply{encode_claim_reply(by_.dispatcher.queue_attached(
                        one.requester.session, request.queue, *claims, now))});
}

bool Requests::serve(const TakenRequest& request, Waiting& one, BootTime) {
  by_.dispatcher.on_taken(one.requester.session, request.number, request.messages);
  return reply(one, CancelReply());
}

bool Requests::serve(const PrefetchRequest& request, Waiting& one, BootTime) {
  by_.dispatcher.set_prefetch(one.requester.session, request.number, request.prefetch);
  return reply(one, CancelReply());
}

bool Requests::serve(const LimitRequest& request, Waiting& one, BootTime) {
  by_.dispatcher.set_delivery_limit(one.requester.session, request.number, request.limit);
  return reply(one, CancelReply());
}

// A consumer asks again only after its previous request has timed out. That one is still answered,
// so that the session can forget it.
bool Requests::serve(const LinkRequest& request, Waiting& one, BootTime) {
  const auto [at, is_new] = links_.try_emplace({one.requester.session, request.number});
  if (!is_new) by_.streams.reply(at->second.requester, LinkReply());
  at->second = {one.requester, request.drain};
  return true;
}

// As with a link, an earlier request that has timed out is still answered.
bool Requests::serve(const PullRequest& request, Waiting& one, BootTime) {
  const SessionId session = one.requester.session;
  on_answer(queue::PermitAnswer{session, request.number, {}});
  const auto refusal = by_.dispatcher.readers().request_permit(session, request.number,
                                                               request.claim, request.messages);
  if (refusal) return reply(one, PullReply{*refusal});
  pulls_[{session, request.number}] = one.requester;
  return true;
}

void Requests::on_answer(const queue::PermitAnswer& answer) {
  if (const auto asked = pulls_.extract({answer.session, answer.number}))
    by_.streams.reply(asked.mapped(), PullReply{answer.permit});
}

// The deadlines are aligned, so that the links of idle queues wake the group together.
bool Requests::serve(const DemandRequest& request, Waiting& one, BootTime now) {
  const BootTime period = Milliseconds(std::max(request.max_wait_ms, 1u));
  by_.dispatcher.demand().add(one.requester.session, one.requester.id.value, request.question,
                              now - now % period + period);
  return true;
}

void Requests::on_answer(const queue::DemandAnswer& answer) {
  if (const SessionStreams::Stream* stream = by_.streams.find(answer.session))
    by_.streams.reply({answer.session, stream->end.epoch(), session::RequestId(answer.tag)},
                      DemandReply{answer.wants_messages});
}

void Requests::answer_links() {
  std::erase_if(links_, [this](const auto& item) {
    const auto& [requester, drain] = item.second;
    const auto link = by_.dispatcher.check_link(requester.session, item.first.second, drain);
    if (link.consumer == nullptr)
      by_.streams.reply(requester, LinkReply{{}, Error{ReplyCode::not_found, "no consumer"}});
    else if (link.status)
      by_.deliveries.add_status(requester, *link.consumer, *link.status);
    return link.consumer == nullptr || link.status.has_value();
  });
}

template <typename Reply>
bool Requests::ask_part(const Waiting& one, const PartQuery& query, BootTime now) {
  const auto answer = [&streams = by_.streams, to = one.requester](std::optional<Bytes> bytes) {
    streams.reply(to, Reply{std::move(bytes)});
  };
  by_.parts.ask(one.requester.session, query, answer, now);
  return true;
}

bool Requests::serve(const Level3PartRequest& request, Waiting& one, BootTime now) {
  return ask_part<Level3PartReply>(one, {queue::level_3_part, request.payload}, now);
}

bool Requests::serve(const PartQueryRequest& request, Waiting& one, BootTime now) {
  if (request.part != queue::lead_check_id)
    return ask_part<PartReply>(one, {request.part, request.payload}, now);
  lead_checks_.push_back(one.requester);
  return true;
}

bool Requests::serve(const ReadRequest& request, Waiting& one, BootTime) {
  queue::StreamReaders& readers = by_.dispatcher.readers();
  if (request.delivered != 0)
    readers.note_delivered(one.requester.session, request.number, request.delivered);
  if (request.cancelled)
    readers.acknowledge_late(*request.cancelled, request.through);
  else
    readers.acknowledge(one.requester.session, request.number, request.acknowledged,
                        request.through);
  return reply(one, CancelReply());
}

// A reset is answered once its entry is applied. A new leader first waits for the attach grace
// period, so that active consumers have reattached and the reset can detect them.
bool Requests::serve(const OffsetsRequest& request, Waiting& one, BootTime now) {
  const queue::QueueRecord* record = machine_.find(request.queue);
  if (record == nullptr)
    return without_queue(one, request.catalog_index, request.queue, OffsetsReply());
  if (!record->stream)
    return reply(one,
                 OffsetsReply{{},
                              Error{ReplyCode::precondition_failed,
                                    "the queue is not a stream, so it has no consumer offsets"}});
  queue::StreamReaders& readers = by_.dispatcher.readers();
  if (!request.reset) return reply(one, OffsetsReply{readers.offsets(*record)});
  if (!one.reset) {
    if (now < grace_ends_) return false;
    queue::OffsetReset wanted = *request.reset;
    to_group_time(wanted.to, *record, ports_);
    const auto asked = readers.reset(
        *record, wanted, by_.reconciler.snapshot().allows(catalog::recorded_resets_level));
    if (!asked) return reply(one, OffsetsReply{{}, asked.error()});
    one.reset = *asked;
  }
  if (record->stream->resets() < one.reset->number) return false;
  return reply(one, OffsetsReply{{{request.reset->consumer, one.reset->next}}, {}});
}

}  // namespace warren::queue_group
