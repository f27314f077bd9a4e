#include "broker/queue_group/leader/queue_leader.h"

#include <algorithm>
#include <utility>

#include "broker/catalog/level_features.h"
#include "broker/catalog/policy/delayed_deletion.h"
#include "broker/queue/dispatch/filtered_consumers.h"
#include "broker/queue_group/leader/filter_matcher.h"
#include "broker/queue_group/moves/leader_moves.h"

namespace warren::queue_group {

QueueLeader::QueueLeader(LedGroup group, std::shared_ptr<const catalog::Snapshot> catalog,
                         Term term, Stamp begin, BootTime now)
    : group_(std::move(group)),
      term_(term),
      contents_(group_),
      dispatcher_(group_.machine(), group_.config.dispatcher,
                  [this](const queue::Consumer& consumer) {
                    return std::make_unique<FilterMatcher>(contents_, group_, consumer);
                  }),
      reconciler_(group_, std::move(catalog)),
      entries_(group_, dispatcher_, reconciler_, {now, std::max(begin, group_.state.stamp())}),
      deliveries_(group_, streams_, dispatcher_, contents_, reconciler_),
      browser_(group_, streams_, dispatcher_, contents_),
      backup_(group_, term, streams_, contents_),
      letters_(group_, contents_),
      moves_(std::make_unique<LeaderMoves>(MoveContext{group_, term, contents_, dispatcher_,
                                                       reconciler_, entries_, letters_.feed()})),
      requests_(group_,
                {streams_, dispatcher_, reconciler_, deliveries_, browser_, scanner_, backup_,
                 parts_, *moves_, [this] { wake(); }},
                now) {
  dispatcher_.begin_term(term, now, entries_.clock().at);
  heartbeats_.on_sessions_missing(now);
}

QueueLeader::~QueueLeader() = default;

void QueueLeader::end(NodeId hint) {
  moves_->end();
  for (auto& [session, stream] : streams_.all) {
    stream.end.on_not_leader(hint);
    session::HostReady ready = stream.end.take_ready();
    for (session::ToClient& message : ready.messages)
      group_.ports.send(std::move(message));
  }
  dispatcher_.end_term();
}

void QueueLeader::on_message(session::ToHost message, BootTime now) {
  wake();
  const SessionId session = message.session;
  const session::Ledger& ledger = group_.state.ledger();
  SessionStreams::Stream* stream = streams_.find(session);
  if (stream == nullptr) {
    session::HostStream end(session, term_, ledger, group_.config.window);
    stream = &streams_.all.emplace(session, SessionStreams::Stream{std::move(end)}).first->second;
    reconciler_.check_session(session);
  }
  stream->end.on_message(std::move(message), ledger);
  pump(*stream, now);
  if (ledger.ended(session)) drop_ended();
}

// Processes the stream's pending input, and sends its pending output to the session.
void QueueLeader::pump(SessionStreams::Stream& stream, BootTime now) {
  const SessionId session = stream.end.session();
  while (stream.end.has_ready()) {
    session::HostReady ready = stream.end.take_ready();
    if (ready.opened) detach(stream, now);
    for (session::Batch& batch : ready.batches)
      entries_.add(session, std::move(batch));
    for (session::ToClient& message : ready.messages) {
      if (Observer* observer = group_.config.observer) observer->on_sent(group_.id, message);
      group_.ports.send(std::move(message));
    }
    if (ready.attach) {
      const auto claims = decode_claims(*ready.attach).value_or(std::vector<queue::Claim>());
      const queue::ClaimReply reply = dispatcher_.session_attached(session, claims, now);
      stream.attached = true;
      stream.end.attached(ready.epoch, encode_claim_reply(reply));
    }
    for (const session::Request& request : ready.requests)
      if (auto decoded = decode_request(request.payload))
        requests_.add({session, ready.epoch, request.id}, *std::move(decoded));
  }
}

void QueueLeader::pump_all(BootTime now) {
  for (auto& [session, stream] : streams_.all)
    pump(stream, now);
}

void QueueLeader::on_lost(NodeId node, BootTime now) {
  wake();
  for (auto& [session, stream] : streams_.all) {
    if (session.node != node) continue;
    stream.end.on_stream_lost();
    detach(stream, now);
    heartbeats_.on_sessions_missing(now);
  }
}

// The streams of a frozen node stay open, so the leader ends them itself after the grace period.
void QueueLeader::on_absences(const queue::Absences& absences, BootTime now) {
  for (const queue::Absence& absence : absences.nodes) {
    if (now - absence.last_heard < group_.config.dispatcher.attach_grace) continue;
    for (auto& [session, stream] : streams_.all) {
      if (session.node != absence.node || !stream.attached) continue;
      stream.end.on_not_leader(group_.config.self);
      detach(stream, now);
      wake();
    }
  }
  dispatcher_.on_absences(absences);
  if (dispatcher_.waits_for_sessions()) wake();
}

void QueueLeader::begin_handover() {
  wake();
  letters_.feed().set_handing_over(true);
  dispatcher_.marks().begin_handover();
}

bool QueueLeader::is_ready_for_handover() const {
  if (letters_.feed().under_way() > 0 || entries_.has_unproposed_letters()) return false;
  return !dispatcher_.marks().is_handing_over() ||
         (!has_deliveries() && !entries_.has_unproposed_marks());
}

void QueueLeader::cancel_handover() {
  wake();
  letters_.feed().set_handing_over(false);
  dispatcher_.marks().cancel_handover();
}

void QueueLeader::forget(SessionId session) {
  deliveries_.forget(session);
  browser_.forget(session);
  scanner_.forget(session);
  requests_.forget(session);
}

void QueueLeader::detach(SessionStreams::Stream& stream, BootTime now) {
  forget(stream.end.session());
  if (std::exchange(stream.attached, false))
    dispatcher_.session_detached(stream.end.session(), now);
}

// Removes the streams of ended sessions. They have been notified already, and are notified again if
// they send anything.
void QueueLeader::drop_ended() {
  std::erase_if(streams_.all, [this](const auto& item) {
    const bool ended = group_.state.ledger().ended(item.first);
    if (ended) forget(item.first);
    return ended;
  });
}

void QueueLeader::on_applied(const QueueApplied& applied, BootTime now) {
  wake();
  const session::Ledger& ledger = group_.state.ledger();
  contents_.on_applied(applied);
  entries_.on_applied();
  reconciler_.on_applied(applied);
  dispatcher_.on_applied(applied.queues, now);
  parts_.on_applied(applied.parts);
  parts_.on_queues_changed(applied.queues, now);
  moves_->on_applied(applied.queues);
  for (QueueId queue : applied.queues.removed)
    heads_.forget(queue);
  for (QueueId queue : applied.queues.cleaned)
    deliveries_.on_regrouped(queue);
  letters_.feed().on_dead_letters(applied.queues.dead_letters);
  for (const auto& done : applied.recorded)
    if (SessionStreams::Stream* stream = streams_.find(done.session))
      stream->end.on_applied(done.number, ledger.outcome(done.session, done.number).value_or(""));
  for (SessionId ended : applied.ended)
    for (auto& [session, stream] : streams_.all)
      if (session.node == ended.node && session.incarnation <= ended.incarnation) {
        stream.end.on_ended(ledger);
        stream.attached = false;
      }
  pump_all(now);
  if (!applied.ended.empty()) drop_ended();
}

void QueueLeader::on_contents(EntryIndex entry, std::shared_ptr<const EntryContents> contents) {
  wake();
  if (contents_.on_read(entry, std::move(contents))) dispatcher_.filtered_consumers().on_contents();
}

void QueueLeader::on_unreadable(EntryIndex entry) {
  wake();
  contents_.on_unreadable(entry);
}

void QueueLeader::on_letters(std::span<const DeadLetterAnswer> answers, BootTime now) {
  wake();
  if (group_.config.observer != nullptr) group_.config.observer->on_letters(group_.id, answers);
  for (const DeadLetterAnswer& answer : answers)
    letters_.feed().on_answer(answer, now);
  if (!holds_dead_letters()) entries_.add(letters_.feed().take_done());
}

// While a backup holds transfers, dead letters are neither sent nor removed.
bool QueueLeader::holds_dead_letters() const {
  return !group_.machine().dead_letters().empty() && reconciler_.are_transfers_held();
}

bool QueueLeader::may_send_dead_letters() const {
  return group_.machine().dead_letters().empty() || !reconciler_.are_transfers_paused();
}

// A partitioned leader learns late that it was replaced, so it stops acting on its own after half
// of the attach grace period without a quorum.
bool QueueLeader::surely_leads(BootTime now) const {
  const queue::DispatcherConfig& config = group_.config.dispatcher;
  const auto led_at = group_.ports.led_at();
  return config.local || (led_at && now - *led_at < config.attach_grace / 2);
}

// A successor redelivers nothing that this leader may deliver until the lease has ended.
bool QueueLeader::may_deliver(BootTime now) const {
  return surely_leads(now) && now < group_.ports.lease_ends();
}

bool QueueLeader::turn(BootTime now) {
  if (sleeps(now)) return false;
  wake();
  group_.wall_time = group_.ports.wall_offset().to_wall(entries_.clock().stamp(now));
  dispatcher_.tick(now);
  if (reconciler_.snapshot().allows(catalog::exact_marks_level))
    dispatcher_.marks().enable_exact_marks();
  if (reconciler_.snapshot().allows(catalog::consumer_marks_level))
    dispatcher_.marks().enable_consumer_marks();
  requests_.serve(now);
  browser_.answer_pages();
  scanner_.turn();
  backup_.turn();
  transactions_.turn(entries_.clock(), now);
  parts_.turn(reconciler_.snapshot(), now);
  moves_->turn(now);
  bool more = entries_.resolve(now);
  if (surely_leads(now)) {
    if (!holds_dead_letters()) {
      if (may_send_dead_letters()) more |= letters_.turn(now);
      entries_.add(letters_.feed().take_done());
    }
    if (may_deliver(now)) more |= hand_out(now);
    requests_.answer_links();
  }
  more |= heads_.turn();
  contents_.read();
  for (const auto& [session, stream] : streams_.all)
    if (stream.end.waits_for_batch()) entries_.flush_acks();
  more |= entries_.propose(now);
  heartbeats_.turn(now, entries_.awaited() || has_deliveries(), dispatcher_.waits_for_sessions());
  pump_all(now);
  return more;
}

// Returns true if more messages can be dispatched.
bool QueueLeader::hand_out(BootTime now) {
  const LeaderConfig& config = group_.config;
  const std::size_t reads = contents_.window().size(config.reads);
  const auto may = [&] { return dispatcher_.has_work() && contents_.reading() < reads; };
  for (std::size_t made = 0; made < config.poll_limit && may(); made += config.poll_step)
    poll(now);
  return may();
}

void QueueLeader::poll(BootTime now) {
  dispatcher_.poll(group_.config.poll_step, now, poll_);
  for (const queue::ConsumeAnswer& answer : poll_.consumes)
    requests_.on_answer(answer);
  for (const queue::GetAnswer& answer : poll_.gets)
    requests_.on_answer(answer);
  for (const queue::Handout& handout : poll_.handouts)
    deliveries_.add(handout);
  for (const queue::PermitAnswer& answer : poll_.permits)
    requests_.on_answer(answer);
  for (const queue::DemandAnswer& answer : poll_.demands)
    requests_.on_answer(answer);
  for (const queue::CancelNotice& notice : poll_.cancelled) {
    requests_.on_answer(queue::PermitAnswer{notice.session, notice.number, {}});
    deliveries_.add(notice);
  }
  // The consumers of a queue that is being switched may have left for the target. Both reports are
  // repeated if the switch fails.
  for (std::vector<QueueId>* unused : {&poll_.consumers_gone, &poll_.expired})
    std::erase_if(*unused,
                  [this](QueueId id) { return group_.machine().moves().paused().contains(id); });
  for (QueueId queue : poll_.consumers_gone)
    if (const auto* record = group_.machine().find(queue);
        record && record->settings->auto_delete &&
        (dispatcher_.counts(queue).delayed == 0 ||
         !catalog::waits_for_delayed_messages(reconciler_.snapshot().queue(queue))))
      group_.tell(QueueUnused{queue});
  for (QueueId queue : poll_.expired)
    group_.tell(QueueUnused{queue, reconciler_.snapshot().allows(catalog::redeclaration_level)});
  entries_.add(poll_.needs);
  if (poll_.awaits_acks) entries_.flush_acks();
}

bool QueueLeader::deliver(CameFrom from, BootTime now, std::size_t& left) {
  if (sleeps(now)) return false;
  // Parts may use half of the budget first, so that a constant flow of messages cannot starve them.
  std::size_t for_parts = left / 2;
  left -= for_parts;
  browser_.answer_parts(from, for_parts);
  left += for_parts;
  bool more = may_deliver(now) && deliveries_.flush(from, left);
  entries_.add(deliveries_.lost());
  more |= dispatcher_.marks().report_delivered(
      [this](QueueId queue) { return deliveries_.may_have_unsent(queue); });
  more |= browser_.answer_parts(from, left);
  pump_all(now);
  return more;
}

// A leader that waits for a quorum stays awake, because the answer to a heartbeat is no input here.
void QueueLeader::sleep(BootTime now) {
  if (!sleeps_until_ && surely_leads(now) && (may_deliver(now) || !has_deliveries()))
    sleeps_until_ = next_deadline();
}

BootTime QueueLeader::next_deadline() const {
  if (sleeps_until_) return *sleeps_until_;
  return std::min({requests_.has_work() ? BootTime(0) : never, entries_.next_deadline(),
                   transactions_.next_deadline(), parts_.next_deadline(), moves_->next_deadline(),
                   heartbeats_.next_deadline(dispatcher_.waits_for_sessions()),
                   dispatcher_.next_deadline().value_or(never),
                   holds_dead_letters() ? never : letters_.feed().next_deadline().value_or(never)});
}

}  // namespace warren::queue_group
