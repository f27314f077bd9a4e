#include "broker/protocols/amqp10/links/consuming_link.h"

#include <fmt/format.h>
#include <tuple>
#include <utility>
#include <vector>
#include "broker/catalog/arguments.h"
#include "broker/catalog/level_6.h"
#include "broker/catalog/policy/queue_settings.h"
#include "broker/runtime/log.h"
#include "broker/runtime/system_clock.h"

namespace warren::amqp10 {

namespace {

constexpr Milliseconds max_early_credit_wait{20};

std::optional<queue::SettleKind> settle_kind_of(const DeliveryState& state) {
  using queue::SettleKind;
  switch (state.outcome) {
    case Outcome::accepted:
      return SettleKind::ack;
    case Outcome::rejected:
      return SettleKind::reject;
    case Outcome::released:
      return SettleKind::requeue_nack;
    case Outcome::modified:
      if (state.undeliverable_here) return SettleKind::reject;
      return state.delivery_failed ? SettleKind::requeue_reject : SettleKind::requeue_nack;
    default:
      return std::nullopt;
  }
}

Checked<SourceFilters> filters_of(const Source& source, bool is_stream, bool is_subscription) {
  Result<SourceFilters> filters = parse_source_filters(
      source.filter.is_null() ? "" : encode_value(source.filter), is_stream, is_subscription);
  if (!filters) return link_failure(condition::invalid_field, filters.error().text);
  return *std::move(filters);
}

StoredMessage stored_message_of(const service::OutgoingMessage& outgoing,
                                const service::InterceptorSettings& interceptors) {
  const queue::Delivery& delivery = outgoing.delivery;
  const queue::Content& content = delivery.content;
  std::uint64_t body_bytes = content.body.size();
  for (const queue::BodyPart& part : delivery.parts)
    body_bytes += part.size;
  return {
      .exchange = content.exchange,
      .routing_key = content.routing_key,
      .properties = outgoing.properties,
      .native = content.native,
      .body = delivery.parts.empty() ? content.body : std::string_view(),
      .body_bytes = body_bytes,
      .first_acquirer = !delivery.redelivered,
      .delivery_count = delivery.delivery_count,
      .has_received_time = interceptors.received_time != service::InterceptorSettings::Mode::off,
      .has_sent_time = interceptors.sent_time};
}

// The leader rounds the time of the return down to a millisecond, and a message is never early.
std::uint64_t redelivery_delay_ms(const DeliveryState& state) {
  if (state.outcome != Outcome::modified || state.undeliverable_here) return 0;
  const Value time = state.message_annotations.find("x-opt-delivery-time");
  const std::int64_t due = time.as_timestamp().value_or(time.as_integer().value_or(0));
  const auto now = static_cast<std::int64_t>(runtime::wall_ms_now());
  return due > now ? static_cast<std::uint64_t>(due - now) + 1 : 0;
}

void warn_of_ignored_delay(const service::Client& client) {
  constexpr Milliseconds interval{60'000};
  thread_local BootTime next_warning{0};
  const BootTime now = client.context().reactor().now();
  if (now < next_warning) return;
  next_warning = now + interval;
  runtime::log_warning(
      "connection {}: a message was requeued at once, although its consumer set "
      "x-opt-delivery-time. Upgrade all nodes, and run 'warrenctl enable_feature_flag all'",
      client.name());
}

}  // namespace

Checked<std::string> annotations_of_outcome(const DeliveryState& state,
                                            const service::Client& client) {
  if (state.outcome == Outcome::declared)
    return session_failure(condition::invalid_field, "'declared' is not an outcome of a message");
  if (state.message_annotations.is_null()) return {};
  Result<std::string> annotations =
      service::annotations_of(encode_value(state.message_annotations));
  if (!annotations) return session_failure(condition::invalid_field, annotations.error().text);
  if (const std::uint64_t delay_ms = redelivery_delay_ms(state); delay_ms > 0) {
    if (client.context().catalog().allows(catalog::level_6))
      return service::with_retry_delay(*annotations, delay_ms);
    warn_of_ignored_delay(client);
  }
  return *std::move(annotations);
}

ConsumingLink::ConsumingLink(const Place& place, const Attach& attach)
    : OutgoingLink(place, attach),
      channel_(*this, *this),
      sends_settled_(attach.snd_settle_mode == SenderSettleMode::settled),
      stall_(place.context.settings.stall_timeout, 1) {}

Checked<void> ConsumingLink::open(const Attach& attach) {
  // Clients look for a durable subscription by attaching without a source.
  if (!attach.source) return open_subscription(attach, std::nullopt, {});
  const Source& source = *attach.source;
  if (source.dynamic) return open_dynamic(source);
  const std::string_view text = source.address.value_or("");
  const std::optional<Address> address =
      parse_source_address(text, jms_type_of(source.capabilities));
  if (!address || (address->is_queue() && peers::is_reply_queue(address->key)))
    return link_failure(condition::invalid_field, fmt::format("invalid source address '{}'", text));
  address_ = text;
  if (address->kind == Address::Kind::queue) return subscribe(address->key);
  if (address->kind == Address::Kind::declared_queue)
    return channel_.ensure_queue(address->key,
                                 [this](const std::string& queue) { return subscribe(queue); });
  return open_topic(attach, *address);
}

Checked<void> ConsumingLink::open_dynamic(const Source& source) {
  if (!has_symbol(source.capabilities, "rabbitmq:volatile-queue"))
    return channel_.create_temporary_queue([this](const std::string& queue) {
      address_ = address_of_queue(queue);
      return subscribe(queue);
    });
  if (!sends_settled_)
    return link_failure(condition::not_implemented,
                        "a volatile queue needs snd-settle-mode settled");
  const auto subscribed = [this](const std::string& tag) {
    address_ = address_of_queue(channel_->subscriber().reply_address());
    on_subscribed(tag, {});
  };
  return checked(channel_->subscriber().subscribe(
      {.queue = std::string(peers::reply_queue), .no_ack = true}, subscribed));
}

// The link gets a queue of its own, or that of its durable or shared subscription. The filters are
// also arguments of that queue, so that it never holds a message that they reject.
Checked<void> ConsumingLink::open_topic(const Attach& attach, const Address& topic) {
  const Source& source = attach.source.value();
  const JmsType type = jms_type_of(source.capabilities);
  const Checked<SourceFilters> filters = filters_of(source, false, true);
  if (!filters) return std::unexpected(filters.error());
  std::optional<std::string> no_local;
  if (filters->no_local) no_local = context().container_id;
  if (is_jms_topic(type) && names_subscription(source)) {
    const bool is_shared = has_symbol(source.capabilities, "shared");
    if (type == JmsType::temporary_topic)
      return link_failure(condition::invalid_field,
                          "a temporary topic cannot have a durable or shared subscription");
    if (is_shared && no_local)
      return link_failure(condition::invalid_field, "a shared subscription cannot have noLocal");
    return open_subscription(
        attach,
        SubscriptionDefinition{topic.exchange, topic.key, filters->filter, no_local, is_shared},
        filters->in_force);
  }
  if (type == JmsType::temporary_topic)
    if (const auto owned = client().login().find_queue(topic.key); !owned)
      return std::unexpected(failure_of(owned.error()));
  const bool browses = type == JmsType::none && source.distribution_mode == "copy";
  const auto bind = [this, topic, browses, filters = *filters](const std::string& queue) {
    return checked(channel_->topology().bind(
        {.source = topic.exchange, .destination = queue, .routing_key = topic.key},
        [this, queue, filters, browses] { check(subscribe(queue, filters, browses)); }));
  };
  return channel_.create_temporary_queue(bind, filter_arguments(filters->filter, no_local));
}

Checked<void> ConsumingLink::open_subscription(const Attach& attach,
                                               std::optional<SubscriptionDefinition> wanted,
                                               const std::string& filters) {
  const Checked<std::string> queue = subscription_queue_name(attach, context().container_id);
  if (!queue) return std::unexpected(queue.error());
  subscription_ =
      std::make_unique<NamedSubscription>(*this, channel_, consumer_of(*queue), std::move(wanted));
  subscription_->attach([this, filters](const std::string& tag) { on_subscribed(tag, filters); });
  return {};
}

Checked<void> ConsumingLink::subscribe(const std::string& queue) {
  const Source source = request().source.value();
  const catalog::QueueInfo* info = channel_.find_queue(queue);
  const Checked<SourceFilters> filters =
      filters_of(source, info != nullptr && catalog::is_stream(info->arguments), false);
  if (!filters) return std::unexpected(filters.error());
  return subscribe(queue, *filters, source.distribution_mode == "copy");
}

Checked<void> ConsumingLink::subscribe(const std::string& queue, const SourceFilters& filters,
                                       bool browses) {
  service::Subscription wanted = consumer_of(queue);
  for (const amqp::Field& argument : filters.arguments.fields())
    wanted.arguments.add(argument.name, argument.value);
  wanted.filter = filters.filter;
  wanted.link->browse = browses;
  // A cancel would delete an auto-delete queue, and lose the position in a stream.
  if (const catalog::QueueInfo* info = channel_.find_queue(queue);
      info != nullptr && !info->auto_delete && !catalog::is_stream(info->arguments) &&
      !sends_settled_ && !browses)
    resumption_ = std::make_unique<Resumption>(wanted);
  return checked(channel_->subscriber().subscribe(
      wanted, [this, in_force = filters.in_force](const std::string& tag) {
        on_subscribed(tag, in_force);
      }));
}

service::Subscription ConsumingLink::consumer_of(const std::string& queue) {
  queue_ = queue;
  service::Subscription wanted{.queue = queue,
                               .tag = name().size() <= longest_address_part ? name() : "",
                               .no_ack = sends_settled_};
  if (const auto priority = request().properties.find("rabbitmq:priority").as_integer())
    wanted.arguments.add("x-priority", *priority);
  if (request().properties.find("warren:stream-probe").as_bool().value_or(false))
    wanted.arguments.add("x-warren-stream-probe", true);
  wanted.link.emplace().on_report = [this](const service::CreditReport& report) {
    if (report.drained) use_credit(report.unused);
    available_ = report.available;
    wake();
  };
  return wanted;
}

void ConsumingLink::on_subscribed(const std::string& tag, const std::string& filters) {
  consumer_tag_ = tag;
  // A browser has nothing to settle.
  if (!takes_replies()) sends_settled_ = channel_->subscriber().consumers().by_tag().at(tag).no_ack;
  Attach attach = default_answer();
  if (attach.source) {
    attach.source->filter = Value::of(filters);
  } else {
    attach.source = subscription_->stored_source();
    address_ = attach.source->address.value();
  }
  // A client may also ask the link for this capability.
  if (subscription_ && has_symbol(request().desired_capabilities, "SHARED-SUBS"))
    attach.offered_capabilities = {"SHARED-SUBS"};
  Source& source = *attach.source;
  attach.snd_settle_mode = sends_settled_ ? SenderSettleMode::settled : SenderSettleMode::unsettled;
  if (source.dynamic) describe_temporary(source, address_);
  source.default_outcome.message_annotations = {};
  default_outcome_ = settle_kind_of(source.default_outcome);
  if (!default_outcome_) source.default_outcome = {Outcome::released};
  if (source.outcomes.empty())
    source.outcomes = {"amqp:accepted:list", "amqp:rejected:list", "amqp:released:list",
                       "amqp:modified:list"};
  answer(attach);
  if (failure_) wake();
  if (is_open() && (credit() > 0 || wants_flow())) on_early_credit();
  if (is_open() && !takes_replies()) watch_activity();
}

void ConsumingLink::watch_activity() {
  const service::ReactorContext& reactor = client().context();
  const auto& consumers = channel_->subscriber().consumers().by_tag();
  const auto consumer = consumers.find(consumer_tag_);
  if (consumer == consumers.end() || consumer->second.browses) return;
  const catalog::QueueInfo* queue = reactor.catalog().queue(consumer->second.queue);
  if (queue == nullptr || !catalog::is_single_active(queue->arguments) ||
      !reactor.catalog().allows(catalog::level_6))
    return;
  activity_ = std::make_unique<service::ActivityWatch>(reactor, queue->id, consumer->second.number,
                                                       [this](bool is_active) {
                                                         client().work_budget().touch();
                                                         unsent_activity_ = is_active;
                                                         wake();
                                                       });
}

void ConsumingLink::resume() {
  resumption_->is_suspended = false;
  check(checked(
      channel_->subscriber().subscribe(resumption_->subscription, [this](const std::string& tag) {
        consumer_tag_ = tag;
        if (!is_open()) return;
        watch_activity();
        on_credit();
      })));
}

// RabbitMQ's Python client grants credit with its attach. If it reads messages together with the
// answer, it calls the application's handler before consumer() returns. That credit can therefore
// wait for the next flow, which the client sends when it is ready.
void ConsumingLink::on_early_credit() {
  if (!context().settings.delays_attach_credit || wants_flow()) return on_credit();
  early_credit_timer_.emplace(client().context().reactor());
  early_credit_timer_->start(max_early_credit_wait, [this] {
    if (is_open()) on_credit();
  });
}

void ConsumingLink::on_credit() {
  if (early_credit_timer_) early_credit_timer_->cancel();
  if (!takes_replies() && !is_suspended())
    return channel_->subscriber().set_credit(
        consumer_tag_, {credit(), wants_drain(), wants_flow() && !wants_drain()});
  wake();
}

bool ConsumingLink::has_room() const {
  return is_open() && !is_sending() && place().flow.may_transfer() && context().output.has_room();
}

bool ConsumingLink::has_room_for_reply(std::size_t bytes) const {
  if (can_send_reply(bytes)) return true;
  reply_expected_until_ = client().context().reactor().now() + context().settings.tick;
  return false;
}

bool ConsumingLink::can_send_reply(std::size_t bytes) const {
  return is_open() && credit() > 0 && !is_sending() && place().flow.may_transfer() &&
         context().output.has_room_for_reply(bytes);
}

bool ConsumingLink::is_stalled() const {
  return stall_.is_stalled() || context().output.is_stalled();
}

void ConsumingLink::deliver(const service::OutgoingMessage& outgoing) {
  CHECK(!is_sending(), "link '{}' is in the middle of a delivery", name());
  encoder_.begin(stored_message_of(outgoing, context().settings.interceptors));
  if (const Checked<void> fits = check_size(encoder_.largest_size()); !fits) {
    failure_ = fits.error();
    if (!takes_replies())
      failure_->description += fmt::format(
          ". It stays in queue '{}': raise the link's max-message-size, or delete the message",
          queue_);
    if (!takes_replies() && !channel_->subscriber().consumers().by_tag().at(consumer_tag_).browses)
      too_large_ = std::make_unique<queue::Delivery>(outgoing.delivery);
    return wake();
  }
  begin_delivery(sends_settled_ ? DeliveryTag() : outgoing.tag);
  stall_.reset();
  if (!outgoing.delivery.parts.empty()) return;
  const queue::Content& content = outgoing.delivery.content;
  const bool copies = content.body.size() < amqp::OutputBuffer::copy_limit ||
                      context().output.should_copy(content.body.size());
  on_body(Bytes(copies ? nullptr : content.owner, content.body));
}

void ConsumingLink::on_body(const Bytes& bytes) {
  if (failure_) return;
  const std::size_t wanted = encoder_.wanted_body_start();
  if (wanted == 0) return write_body(bytes);
  if (body_start_.append(bytes.view()).size() < wanted) return;
  const Bytes start(std::exchange(body_start_, {}));
  encoder_.set_body_start(start.view());
  write_body(start);
}

void ConsumingLink::write_body(const Bytes& bytes) {
  const std::size_t written = unsent_.empty() ? write_frames(bytes) : 0;
  if (written == bytes.size()) return;
  unsent_.push_back(Bytes::copy_of(bytes.view().substr(written)));
  context().output.hold(bytes.size() - written);
  client().parts().set_paused(channel_number(), true);
}

// Returns how many bytes of `body` fitted into the session's window.
std::size_t ConsumingLink::write_frames(const Bytes& body) {
  Output& output = context().output;
  std::size_t offset = 0;
  while (is_sending() && place().flow.may_transfer()) {
    const std::size_t ready = encoder_.writable(body.size() - offset);
    if (ready == 0) break;
    const std::size_t count = begin_frame(ready, ready < encoder_.remaining());
    offset += encoder_.write(output.frames().out(), count, body, offset);
  }
  output.mark_delivered();
  return offset;
}

void ConsumingLink::on_window_opened() {
  if (failure_) return;
  if (!takes_replies()) stall_.reset();
  // Only sections around the body may be left.
  if (unsent_.empty() && is_sending()) write_frames({});
  for (; !unsent_.empty(); unsent_.pop_front()) {
    Bytes& first = unsent_.front();
    const std::size_t written = write_frames(first);
    context().output.release(written);
    first = first.slice(written, first.size() - written);
    if (!first.empty()) return;
  }
  client().parts().set_paused(channel_number(), false);
  channel_->go_on();
}

// A message that is too large for the link is never written, so it must not be acknowledged.
std::uint64_t ConsumingLink::written_bytes() const {
  return failure_ ? UINT64_MAX : context().output.sent_bytes() + context().output.size();
}

Checked<void> ConsumingLink::settle(const UnsettledDeliveries::Entry& entry,
                                    const Disposition& disposition, std::string_view annotations) {
  const DeliveryState& state = disposition.state;
  const queue::SettleKind kind =
      settle_kind_of(state).value_or(default_outcome_.value_or(queue::SettleKind::requeue_nack));
  if (resumption_ && resumption_->overdue.erase(entry.tag) > 0) wake();
  if (!state.txn_id) {
    // The tag is unknown only if a commit is already settling it.
    std::ignore = channel_->subscriber().settle(entry.tag, false, kind, annotations);
    return {};
  }
  if (resumption_) resumption_->uses_transactions = true;
  const auto transaction = context().transactions.find(*state.txn_id);
  if (!transaction) return std::unexpected(transaction.error());
  service::EnlistedSettle enlisted{entry.tag, kind, std::string(annotations)};
  if (disposition.settled)
    enlisted.on_rollback = queue::SettleKind::requeue_reject;
  else
    enlisted.on_settled = [this, id = entry.id(), outcome = state.outcome](bool committed) {
      if (place().unsettled.take({id, id}).empty()) return;
      place().flow.write(
          Disposition{Role::sender, id, {}, true, {committed ? outcome : Outcome::released}});
    };
  channel_->settle_in(**transaction, std::move(enlisted));
  return {};
}

// A client cannot settle a delivery that its closed session window still holds back, and would not
// settle one again that times out within its transaction.
void ConsumingLink::on_timed_out(std::span<const DeliveryTag> tags) {
  if (!resumption_) return;
  const std::vector<std::uint32_t> ids = place().unsettled.ids_of(place().handle, tags);
  if (ids.size() < tags.size() || is_sending() || resumption_->uses_transactions) {
    resumption_.reset();
    on_withdrawn();
    return wake();
  }
  client().work_budget().touch();
  resumption_->overdue.insert(tags.begin(), tags.end());
  for (const std::uint32_t id : ids)
    place().flow.write(Disposition{Role::sender, id, {}, false, {Outcome::released}});
}

void ConsumingLink::on_withdrawn() {
  if (resumption_ && !resumption_->overdue.empty()) {
    runtime::log_warning(
        "connection {}, link '{}': deliveries from queue '{}' have exceeded their acknowledgement "
        "timeout, and were requeued. The link gets no messages until it settles them",
        client().name(), name(), queue_);
    resumption_->is_suspended = true;
    if (std::exchange(activity_, nullptr)) unsent_activity_ = false;
    return;
  }
  failure_ = Failure{
      condition::detach_forced,
      "the consumer has exceeded its acknowledgement timeout, or may no longer read its queue"};
}

void ConsumingLink::on_cancelled(const std::string&) {
  if (!failure_ && !is_suspended())
    failure_ =
        Failure{condition::resource_deleted,
                fmt::format("the queue at '{}' was deleted{}", address_,
                            subscription_ ? ", or a newer connection has taken it over" : "")};
  wake();
}

// Qpid JMS also closes a link whose attach it has given up on. That must not delete the messages.
void ConsumingLink::on_close_requested() {
  if (!subscription_ || !subscription_->is_durable()) return;
  unsubscribes_ = is_answered() || subscription_->is_lookup();
  if (!unsubscribes_)
    fail_detach({condition::illegal_state,
                 "the subscription is kept, because its link was closed before it was attached"});
}

void ConsumingLink::flush() {
  if (failure_) return fail(*failure_);
  if (is_suspended() && resumption_->overdue.empty()) return resume();
  if ((takes_replies() || is_suspended()) && wants_flow()) {
    if (wants_drain() && credit() > 0 && client().context().reactor().now() < reply_expected_until_)
      return poll();
    if (wants_drain()) use_credit(credit());
    available_ = 0;
  }
  if (!available_ && !unsent_activity_) return;
  if (is_sending()) return poll();
  if (available_) write_flow(*std::exchange(available_, std::nullopt));
  // A client that waits for a drain or an echo would take this flow for the answer.
  if (unsent_activity_ && !wants_flow())
    write_activity(*std::exchange(unsent_activity_, std::nullopt));
}

// Direct replies wait at their senders for credit, and deliveries wait on this node for the
// session's window. Neither may hold memory for ever.
void ConsumingLink::on_tick(BootTime now) {
  if (!is_sending()) std::exchange(encoder_, {});  // frees the buffer of a large head
  if (takes_replies() && wants_flow()) wake();
  const bool is_blocked =
      takes_replies() ? !can_send_reply(0) : credit() > 0 && !place().flow.may_transfer();
  if (!is_blocked) return stall_.reset();
  stall_.look(now, 0);
  if (!takes_replies() && stall_.is_stalled() &&
      client().context().memory()->evicts_stalled_readers())
    fail(
        {condition::resource_limit_exceeded,
         "the session's window stays closed, and the node has no memory left for unsent messages"});
}

void ConsumingLink::rest() {
  unsent_.shrink_to_fit();
  channel_->rest();
}

void ConsumingLink::release(const std::function<void()>& done) {
  early_credit_timer_.reset();
  activity_.reset();
  place().unsettled.remove_link(place().handle);
  for (; !unsent_.empty(); unsent_.pop_front())
    context().output.release(unsent_.front().size());
  // Messages in the output buffer will still be sent, so their automatic acks are due.
  if (const Output& output = context().output; sends_settled_ && output.is_open())
    channel_->on_sent(output.sent_bytes() + output.size());
  if (too_large_) channel_->subscriber().give_back(*std::exchange(too_large_, nullptr));
  // Otherwise the deliveries count as failed. No default outcome discards them here.
  if (default_outcome_ == queue::SettleKind::requeue_nack) channel_->subscriber().recover();
  if (!subscription_) return channel_.close(done);
  // A link that has failed to attach has no subscription to delete.
  channel_.close(subscription_->release(unsubscribes_ && !consumer_tag_.empty(),
                                        [this, done](const Checked<void>& ended) {
                                          if (!ended) fail_detach(ended.error());
                                          done();
                                        }));
}

void ConsumingLink::describe(SessionDescription& description) const {
  inspect::OutgoingLink link = row(address_, sends_settled_);
  link.queue_name = queue_;
  description.add(std::move(link));
  description.add(*channel_);
}

}  // namespace warren::amqp10
