#include "broker/protocols/amqp10/links/publishing_link.h"

#include <fmt/format.h>
#include <algorithm>
#include <utility>
#include "broker/amqp10_codec/writer.h"
#include "broker/base/utf8.h"
#include "broker/catalog/names.h"
#include "broker/runtime/refusal_log.h"

namespace warren::amqp10 {

namespace {

// The memory that a pending publish uses in addition to its payload.
constexpr std::size_t publish_overhead_bytes = 256;
// Bounds the outcomes that are tracked behind one that is slow.
constexpr std::size_t most_unconfirmed = 65536;

bool is_reply_address(const Address& address) {
  return address.is_queue() && peers::is_reply_queue(address.key);
}

std::string rejection_info(const catalog::QueueInfo* queue, std::string_view reason) {
  std::string encoded;
  if (queue == nullptr) return encoded;
  Writer writer(encoded);
  const auto map = writer.begin_map();
  writer.symbol("queue").string(as_utf8(queue->name));
  writer.symbol("reason").symbol(reason);
  writer.end(map);
  return encoded;
}

// `released` would promise that the message was not stored, so an unknown result is a rejection.
// `queue` has caused the result, or is null.
DeliveryState negative_outcome(service::PublishResult result, const catalog::QueueInfo* queue) {
  if (queue != nullptr && queue->hidden()) queue = nullptr;
  if (result == service::PublishResult::unroutable) return {Outcome::released};
  if (result == service::PublishResult::over_limit)
    return {
        Outcome::rejected,
        {},
        AmqpError{condition::resource_limit_exceeded, std::string(service::storage_limit_reason)}};
  if (result == service::PublishResult::refused) {
    const std::string text =
        queue == nullptr ? "a queue refused the message"
                         : fmt::format("queue '{}' exceeded maximum length", as_utf8(queue->name));
    return {Outcome::rejected,
            {},
            AmqpError{condition::resource_limit_exceeded, text, rejection_info(queue, "maxlen")}};
  }
  return {Outcome::rejected,
          {},
          AmqpError{condition::internal_error,
                    "the cluster did not confirm the message in time; it may still be stored",
                    rejection_info(queue, "unavailable")}};
}

}  // namespace

PublishingLink::PublishingLink(const Place& place, const Attach& attach)
    : IncomingLink(place, attach, place.context.settings.max_message_size), channel_(*this, *this) {
  channel_->publisher().set_client_id(context().container_id);
}

Checked<void> PublishingLink::open(const Attach& attach) {
  if (!attach.target) return link_failure(condition::invalid_field, "the link has no target");
  const Target& target = *attach.target;
  const JmsType type = jms_type_of(target.capabilities);
  if (target.dynamic) return open_dynamic(type);
  if (!target.address) {
    write_answer();
    return {};
  }
  const std::optional<Address> address = parse_target_address(*target.address, type);
  if (!address)
    return link_failure(condition::invalid_field,
                        fmt::format("invalid target address '{}'", *target.address));
  address_ = *target.address;
  builder_.set_target(*address, type);
  if (address->kind != Address::Kind::declared_queue && !is_reply_address(*address))
    return authorize();
  // Declaring a reply address checks that its consumer exists.
  return channel_.ensure_queue(address->key, [this](const std::string&) { return authorize(); });
}

// A temporary topic is a routing key. An unbound queue of that name shows that it exists, and who
// owns it.
Checked<void> PublishingLink::open_dynamic(JmsType type) {
  return channel_.create_temporary_queue([this, type](const std::string& queue) {
    if (type == JmsType::temporary_topic) {
      address_ = address_of_exchange(jms_topic_exchange, queue);
      builder_.set_target({Address::Kind::exchange, std::string(jms_topic_exchange), queue}, type);
    } else {
      address_ = address_of_queue(queue);
      builder_.set_target({.key = queue});
    }
    return authorize();
  });
}

Checked<void> PublishingLink::authorize() {
  service::Login& login = client().login();
  const std::optional<Result<void>> allowed = login.attempt([this] { return check_target(); });
  if (!allowed) {
    login.when_decided(callbacks_.guard([this] { check(authorize()); }));
    return {};
  }
  if (*allowed) write_answer();
  return checked(*allowed);
}

Result<void> PublishingLink::check_target() {
  const Address& address = builder_.address();
  service::Login& login = client().login();
  if (auto allowed = login.may(auth::Access::write, auth::Resource::exchange, address.exchange);
      !allowed)
    return allowed;
  if (address.is_queue() && !is_reply_address(address)) {
    const catalog::QueueInfo* queue = channel_.find_queue(address.key);
    if (queue == nullptr)
      return std::unexpected(catalog::not_found_queue(address.key, login.vhost()));
    group_ = queue->group;
  }
  if (address.exchange.empty()) return {};
  const catalog::ExchangeInfo* exchange =
      client().context().catalog().exchange(login.vhost(), address.exchange);
  if (exchange == nullptr)
    return std::unexpected(catalog::not_found_exchange(address.exchange, login.vhost()));
  if (exchange->internal)
    return std::unexpected(catalog::internal_exchange_refused(address.exchange, login.vhost()));
  return check_temporary_topic();
}

Result<void> PublishingLink::check_temporary_topic() const {
  const std::string& name = builder_.address().key;
  if (builder_.jms_type() != JmsType::temporary_topic || channel_.find_queue(name) != nullptr)
    return {};
  return warren::fail(ReplyCode::not_found,
                      fmt::format("temporary topic '{}' does not exist", name));
}

// Credit follows at once, for clients that send without waiting for it.
void PublishingLink::write_answer() {
  Attach attach = default_answer();
  if (Target& target = attach.target.value(); target.dynamic) describe_temporary(target, address_);
  // A shovel sets this. Behind an exchange, it would delay the messages of other queues.
  if (group_ && request().properties.find("warren:forwards").as_bool().value_or(false))
    channel_->publisher().confirm_only_stored();
  if (has_symbol(request().desired_capabilities, "DELAYED_DELIVERY"))
    attach.offered_capabilities = {"DELAYED_DELIVERY"};
  answer(attach);
  flush();
}

Checked<void> PublishingLink::refresh_queue() {
  if (!group_) return {};
  const CatalogIndex index = client().context().catalog().index();
  if (std::exchange(checked_at_, index) == index) return {};
  const std::string& queue_name = builder_.address().key;
  const catalog::QueueInfo* queue = channel_.find_queue(queue_name);
  if (queue == nullptr)
    return link_failure(
        condition::resource_deleted,
        catalog::queue_resource(queue_name, client().login().vhost()) + " was deleted");
  group_ = queue->group;
  return {};
}

// The groups behind an exchange vary, so any congested group of the connection counts for it.
bool PublishingLink::is_congested() const {
  if (!client().batch().awaits_room()) return false;
  return !group_ || client().batch().awaits_room(*group_);
}

void PublishingLink::flush() {
  flush_outcomes();
  if (!is_open()) return;
  if (unconfirmed_.empty()) check(refresh_queue());
  if (client().context().alarm().empty() && !is_congested() &&
      channel_->publisher().waiting() == 0 && unconfirmed_.size() < most_unconfirmed)
    renew_credit(context().settings.link_credit);
  else
    poll();
}

Checked<void> PublishingLink::on_payload(std::string_view payload) {
  if (const auto& id = delivery().txn_id; id && !enlistment_ && !refusal_) enlist(*id);
  if (!refusal_) {
    channel_->publisher().announce();
    admit(publish_overhead_bytes + payload.size());
    const bool is_whole =
        !partial_ && !is_receiving() && payload.size() <= context().settings.body_part_bytes;
    if (auto taken = is_whole ? publish_frame(payload) : assemble(payload); !taken) return taken;
  }
  if (is_receiving()) return {};
  if (refusal_) {
    if (delivery().is_settled) return std::unexpected(*refusal_);
    report(delivery(), {Outcome::rejected, {}, wire_error(*refusal_)});
    drop_delivery();
  }
  enlistment_.reset();
  partial_.reset();
  current_tag_ = 0;
  return {};
}

void PublishingLink::enlist(std::string_view txn_id) {
  if (const auto transaction = context().transactions.find(txn_id))
    enlistment_ = (*transaction)->enlist_publish();
  else
    refusal_ = transaction.error();
}

void PublishingLink::on_aborted() {
  drop_delivery();
  if (enlistment_) std::exchange(enlistment_, nullptr)->finish();
}

void PublishingLink::drop_delivery() {
  if (channel_->publisher().is_uploading()) channel_->publisher().abort_upload();
  take_unconfirmed(std::exchange(current_tag_, 0));
  partial_.reset();
  refusal_.reset();
}

// Transfers that were under way when an alarm began use the connection's allowance, so that the
// frames behind them are still read.
void PublishingLink::admit(std::size_t bytes) {
  if (is_congested()) context().congested_bytes += bytes;
  if (client().context().alarm().empty()) return;
  client().flow_control().on_publish_in_alarm(true);
  client().flow_control().spend_allowance(bytes);
}

Checked<void> PublishingLink::publish_frame(std::string_view payload) {
  const Expected<std::string_view> body = context().decoder.decode(payload);
  if (!body) return std::unexpected(failure_of(body.error(), Failure::Scope::link));
  return submit(context().decoder, *body);
}

Checked<void> PublishingLink::assemble(std::string_view payload) {
  service::Publisher& publisher = channel_->publisher();
  if (!partial_) partial_ = std::make_unique<PartialMessage>(context(), publisher);
  const bool is_reply = publisher.is_uploading() && publisher.keeps_whole_body();
  if (auto added = partial_->add(payload, is_reply); !added) return added;
  if (partial_->has_part() && !publisher.is_uploading())
    if (auto begun = submit(partial_->decoder(), std::nullopt); !begun || refusal_) return begun;
  while (partial_->has_part())
    publisher.add(partial_->take_part());
  if (is_receiving()) return {};
  if (auto finished = partial_->finish(); !finished) return finished;
  return submit(partial_->decoder(), partial_->body());
}

Checked<void> PublishingLink::submit(const MessageDecoder& decoder,
                                     std::optional<std::string_view> body) {
  if (auto exists = refresh_queue(); !exists) return exists;
  service::Message message;
  std::string edited;
  if (auto prepared = prepare(decoder, message, edited); !prepared) return refuse(prepared.error());
  admit(message.raw_properties.size());
  message.body = Bytes(nullptr, body.value_or(""));
  service::Publisher& publisher = channel_->publisher();
  Result<void> sent;
  if (publisher.is_uploading()) {
    // Any frame of a delivery may settle it.
    if (delivery().is_settled) take_unconfirmed(current_tag_);
    sent = publisher.end(message);
  } else {
    if (auto exists = check_jms_destination(); !exists) return refuse(failure_of(exists.error()));
    const bool creates_queue = create_queue_if_missing();
    if (enlistment_) enlistment_->set_queue_need(queue_need());
    current_tag_ = expect_outcome(creates_queue);
    sent = body ? publisher.publish(message, current_tag_, enlistment_)
                : publisher.begin(message, current_tag_, enlistment_);
  }
  if (sent) return {};
  if (sent.error().code != ReplyCode::not_found) return checked(sent);
  if (builder_.is_anonymous()) return refuse(failure_of(sent.error()));
  report(delivery(), {Outcome::released});
  return checked(sent);
}

Checked<void> PublishingLink::prepare(const MessageDecoder& decoder, service::Message& message,
                                      std::string& edited) {
  if (auto built = builder_.build(decoder, message, edited); !built) return built;
  if (const std::size_t most = context().settings.head_bytes; message.raw_properties.size() > most)
    return link_failure(condition::message_size_exceeded,
                        fmt::format("the properties and annotations exceed {} bytes", most));
  // If routing is postponed, a missing exchange would fail the link instead of this message.
  if (builder_.is_anonymous() && !message.exchange.empty() &&
      (channel_->publisher().waiting() > 0 || !client().work_budget().may_route()))
    if (auto found = check_target(); !found && found.error().code == ReplyCode::not_found)
      return checked(found);
  return {};
}

// JMS clients report not-found as an invalid destination. Without its routing lease this node may
// not know a new queue yet, so the message waits and is routed like any other.
Result<void> PublishingLink::check_jms_destination() const {
  if (builder_.jms_type() == JmsType::none) return {};
  const Address& address = builder_.address();
  const bool must_exist = address.kind == Address::Kind::queue && !is_reply_address(address);
  if (!must_exist) return check_temporary_topic();
  if (channel_.find_queue(address.key) != nullptr || !client().work_budget().may_route()) return {};
  return std::unexpected(catalog::not_found_queue(address.key, client().login().vhost()));
}

// A link with a target has created its queue when it attached.
bool PublishingLink::create_queue_if_missing() {
  const Address& address = builder_.address();
  if (!builder_.is_anonymous() || address.kind != Address::Kind::declared_queue ||
      is_reply_address(address) || channel_.find_queue(address.key) != nullptr)
    return false;
  if (!creator_) creator_ = std::make_unique<QueueCreator>(channel_);
  creator_->create(address.key);
  return true;
}

bool PublishingLink::is_for_topic() const {
  return is_jms_topic(builder_.jms_type()) && !builder_.address().is_queue();
}

// JMS clients do not report the outcome of a send in a transaction, and a pre-settled message has
// none. Only a failed commit can tell them that a message has reached no queue.
service::QueueNeed PublishingLink::queue_need() const {
  if (is_for_topic()) return service::QueueNeed::never;
  if (builder_.jms_type() != JmsType::none ||
      (delivery().is_settled && builder_.address().is_queue()))
    return service::QueueNeed::always;
  return service::QueueNeed::if_routed;
}

// Rejects only this message. Its outcome follows its last frame.
Checked<void> PublishingLink::refuse(const Failure& why) {
  if (why.condition == condition::unauthorized_access)
    runtime::log_refusal(client().login().user().name, client().name(), why.description);
  refusal_ = why;
  return {};
}

service::PublishTag PublishingLink::expect_outcome(bool creates_queue) {
  if (delivery().is_settled) return 0;
  unconfirmed_.emplace_back(Unconfirmed{delivery(), is_for_topic(), creates_queue});
  return first_tag_ + unconfirmed_.size() - 1;
}

std::optional<PublishingLink::Unconfirmed> PublishingLink::take_unconfirmed(
    service::PublishTag tag) {
  if (tag < first_tag_) return std::nullopt;
  std::optional<Unconfirmed> taken = std::exchange(unconfirmed_.at(tag - first_tag_), std::nullopt);
  for (; !unconfirmed_.empty() && !unconfirmed_.front(); ++first_tag_)
    unconfirmed_.pop_front();
  return taken;
}

void PublishingLink::on_published(service::PublishTag tag, service::PublishResult result) {
  const std::optional<Unconfirmed> decided = take_unconfirmed(tag);
  if (!decided) return;
  wake();
  if (result == service::PublishResult::accepted ||
      (result == service::PublishResult::unroutable && decided->is_for_topic))
    return accept(decided->delivery);
  if (result == service::PublishResult::unroutable && decided->creates_queue && creator_->error())
    return report(decided->delivery,
                  {Outcome::rejected, {}, wire_error(failure_of(*creator_->error()))});
  const QueueId failed =
      result == service::PublishResult::refused ? decided->full : decided->unavailable;
  report(decided->delivery, negative_outcome(result, client().context().catalog().queue(failed)));
}

void PublishingLink::on_queue_failed(service::PublishTag tag, QueueId queue,
                                     service::PublishResult result) {
  if (tag < first_tag_) return;
  if (std::optional<Unconfirmed>& pending = unconfirmed_.at(tag - first_tag_))
    (result == service::PublishResult::refused ? pending->full : pending->unavailable) = queue;
}

void PublishingLink::on_tick(BootTime now) {
  if (partial_ && partial_->check_stall(now))
    return fail(
        {condition::resource_limit_exceeded,
         "the rest of a message did not arrive in time, and other publishers need its memory"});
  if (is_answered()) flush();
}

void PublishingLink::rest() {
  unconfirmed_.shrink_to_fit();
  channel_->rest();
}

Link::AlarmPolicy PublishingLink::alarm_policy() const {
  return is_receiving() ? AlarmPolicy::keep_window_open : AlarmPolicy::close_window;
}

// A client that is still there gets the outcomes of its complete messages before the detach.
bool PublishingLink::is_done() const {
  const bool has_all_outcomes = unconfirmed_.empty() || first_tag_ == current_tag_;
  return channel_->is_done() && (has_all_outcomes || !context().output.is_open());
}

void PublishingLink::release(const std::function<void()>& done) {
  flush_outcomes();
  callbacks_.cut();
  partial_.reset();
  channel_.close(done);
  enlistment_.reset();
}

void PublishingLink::describe(SessionDescription& description) const {
  const auto decided = std::count(unconfirmed_.begin(), unconfirmed_.end(), std::nullopt);
  description.add(row(address_, unconfirmed_.size() - static_cast<std::size_t>(decided)));
  description.add(*channel_);
}

}  // namespace warren::amqp10
