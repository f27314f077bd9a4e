#include "broker/service/channel.h"

#include <fmt/format.h>
#include <set>
#include <utility>

#include "broker/service/stats/client_events.h"
#include "broker/service/stats/traffic.h"

namespace warren::service {

namespace {

std::unexpected<Error> not_transactional() {
  return fail(ReplyCode::precondition_failed, "channel is not transactional");
}

void count(Client& client, metrics::Churn what) {
  if (client.login().is_connection()) client.context().traffic().count(what);
}

Error not_committed(ChannelNumber channel, const Error& cause) {
  return {ReplyCode::internal_error,
          fmt::format("the acknowledgements and publishes of channel {} may not be committed, so "
                      "messages may be redelivered or missing: {}",
                      channel.value, cause.text)};
}

}  // namespace

Channel::Channel(Client& client, ChannelNumber number, const Sinks& sinks)
    : client_(client),
      stats_(client),
      key_(client.context().groups(), this),
      sequencer_(client, number, key_.value(), sinks.channel, stats_),
      sender_(client, sequencer_, sinks.publishes),
      ack_tracker_(client, sequencer_, consumers_),
      transactor_(client, sequencer_, sender_, ack_tracker_),
      deliverer_(client, sequencer_, consumers_, ack_tracker_, sinks.deliveries),
      publisher_(client, sequencer_, sender_, transactor_, replies_),
      subscriber_(client, sequencer_, {consumers_, replies_, deliverer_, ack_tracker_, transactor_},
                  sinks.deliveries),
      topology_(client, sequencer_, subscriber_) {
  client.add(*this);
  count(client, metrics::Churn::channel_created);
  tell_channel(client, number, Lifecycle::created, 0);
}

Channel::~Channel() {
  CHECK(!is_open(), "channel {} was not closed", sequencer_.number().value);
}

// An earlier publish that waits for a route is no part of the transaction.
Result<void> Channel::begin_transactions(const Then<>& then) {
  return publisher_.after_routed("tx.select", [this, then] {
    transactor_.select();
    then();
    return Result<void>();
  });
}

Result<void> Channel::commit(const Then<>& then) {
  if (!is_transactional()) return not_transactional();
  return publisher_.after_routed("tx.commit", [this, then] { return transactor_.commit(then); });
}

Result<void> Channel::roll_back() {
  if (!is_transactional()) return not_transactional();
  publisher_.drop_waiting();
  transactor_.roll_back();
  return {};
}

bool Channel::is_done() const {
  return !is_busy() && publisher_.waiting() == 0 && !deliverer_.sends_body();
}

bool Channel::holds_messages() const {
  return ack_tracker_.unacked().size() > 0 || !transactor_.settled().empty() ||
         !deliverer_.withheld().empty() || !consumers_.by_tag().empty();
}

bool Channel::has_unfinished_work() const {
  return ack_tracker_.unacked().size() > 0 || transactor_.is_open() || publisher_.is_receiving();
}

void Channel::abandon() {
  sequencer_.abandon();
  publisher_.drop_waiting();
}

// Submits the settles first, then closes the key, then deletes auto-delete queues.
void Channel::close(bool output_arrives, std::function<void()> done) {
  CHECK(is_open(), "channel {} is closed twice", sequencer_.number().value);
  sequencer_.close();
  stats_.close();
  count(client_, metrics::Churn::channel_closed);
  client_.remove(*this);
  topology_.close();
  publisher_.close();
  sender_.close();
  transactor_.close();
  ack_tracker_.close(output_arrives);
  deliverer_.close();
  client_.batch().flush();
  const std::size_t consumer_count = consumers_.by_tag().size();
  std::set<QueueId> abandoned = subscriber_.close();
  tell_channel(client_, sequencer_.number(), Lifecycle::closed, consumer_count);
  // Other commands either get an answer of their own, or are undone when the session ends.
  const bool needs_commit = ack_tracker_.has_settled() || sender_.has_unconfirmed();
  key_.close(
      [&definitions = client_.context().definitions(), needs_commit, number = sequencer_.number(),
       queues = std::move(abandoned), charged = sender_.storage_gate().close(),
       closed = client_.closes().begin(std::move(done))](const Result<void>& committed) mutable {
        std::erase_if(queues,
                      [&](QueueId id) { return definitions.catalog()->queue(id) == nullptr; });
        if (committed || !needs_commit) return delete_queues(definitions, queues, true, closed);
        delete_queues(definitions, queues, true, [](const Result<void>&) {});
        closed(std::unexpected(not_committed(number, committed.error())));
      });
}

void Channel::rest() {
  publisher_.rest();
  sender_.rest();
  deliverer_.rest();
  ack_tracker_.rest();
}

void Channel::go_on() {
  deliverer_.deliver_withheld();
  publisher_.route_waiting();
  sequencer_.run_if_routable();
}

void Channel::on_sent(std::uint64_t bytes) {
  ack_tracker_.on_sent(bytes);
  deliverer_.deliver_withheld();
}

void Channel::on_tick(BootTime now) {
  sequencer_.on_tick(now);
  subscriber_.cancel_unreadable();
  subscriber_.check_acks(now);
  if (!is_open()) return;
  deliverer_.on_tick(now);
  ack_tracker_.on_tick();
  publisher_.on_tick(now);
  if (is_open()) transactor_.on_tick(now);
}

void Channel::on_outcomes(std::span<const queue::CommandOutcome> outcomes) {
  for (const queue::CommandOutcome& decided : outcomes)
    if (is_open()) on_outcome(decided);
  sequencer_.run_if_decided();
}

void Channel::on_outcome(const queue::CommandOutcome& decided) {
  const std::uint64_t number = number_of(decided.origin);
  const queue::OutcomeCode code = decided.outcome.code;
  switch (purpose_of(decided.origin)) {
    case Purpose::none:
      return;
    case Purpose::publish:
      return sender_.on_published(number, decided.outcome);
    case Purpose::part:
      return sender_.on_part_decided(number);
    case Purpose::returned:
      ack_tracker_.on_returned(GroupId(static_cast<std::uint32_t>(number)));
      return deliverer_.wake_flows();
    case Purpose::purge:
      return topology_.on_purged(decided.outcome);
    case Purpose::transaction:
      return transactor_.on_outcome(number, code);
    case Purpose::hold:
      return deliverer_.on_hold(static_cast<std::uint32_t>(number), code);
  }
}

// A revocation must not wait for the next tick, because its command may have been answered already.
void Channel::on_deliveries(std::vector<queue::Delivery> deliveries) {
  client_.context().apply_missed_closings();
  subscriber_.cancel_unreadable();
  if (is_open()) deliverer_.take(deliveries);
}

void Channel::on_consumer_cancelled(ConsumerNumber consumer) {
  subscriber_.on_cancelled(consumer);
}

void Channel::on_holdings_refused(QueueId queue, std::span<const queue::Held> refused) {
  ack_tracker_.unacked().refuse(queue, refused);
}

peers::ReplyStatus Channel::on_reply(std::uint64_t secret, const queue::Content* content) {
  if (!replies_.takes(secret)) return peers::ReplyStatus::refused;
  return deliverer_.take_reply(replies_.tag(), content);
}

void Channel::on_incarnation_lost() {
  sender_.on_session_lost();
  if (client_.exclusive_queues().empty()) return subscriber_.cancel_replies();
  client_.end({ReplyCode::connection_forced,
               "this node was declared dead by its cluster: exclusive queues are gone"});
}

}  // namespace warren::service
