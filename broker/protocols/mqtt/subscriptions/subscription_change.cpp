#include "broker/protocols/mqtt/subscriptions/subscription_change.h"

#include <algorithm>
#include <map>
#include <string_view>
#include <utility>

#include "broker/catalog/arguments.h"
#include "broker/mqtt_codec/encode.h"
#include "broker/mqtt_codec/topic.h"
#include "broker/protocols/mqtt/session/mqtt_queues.h"
#include "broker/runtime/log.h"
#include "broker/service/topology/arguments.h"

namespace warren::mqtt {

namespace {

// Messages reach a queue in batches, and a batch must not overflow the queue of a fast client.
constexpr std::int64_t qos0_burst_messages = 16'384;

// Another connection's exclusive queue does not count.
bool queue_exists(const service::Client& client, const std::string& name) {
  return client.login().find_queue(name).has_value();
}

catalog::DeclareQueue queue_declaration_of(const ConnectionContext& context,
                                           const std::string& name) {
  const Settings& settings = context.settings;
  const bool is_shared = name.ends_with(catalog::mqtt_shared_queue_suffix);
  const bool is_durable = is_shared || context.session_expiry_seconds > 0;
  amqp::FieldTable arguments;
  if (!is_durable && name.ends_with("qos0") && settings.mailbox_soft_limit > 0) {
    arguments.add("x-max-length", qos0_burst_messages + settings.mailbox_soft_limit);
    arguments.add("x-max-length-bytes", std::int64_t{2} * settings.max_packet_size_authenticated);
  }
  if (is_durable && name.ends_with("qos1") && settings.durable_queue_type == "quorum")
    arguments.add("x-queue-type", "quorum");
  const SessionId node = context.client.context().session_id();
  return {.vhost = context.client.login().vhost(),
          .name = name,
          .durable = is_durable,
          .exclusive = !is_durable,
          .arguments = service::to_arguments(arguments),
          .arguments_octets = service::arguments_octets(arguments),
          .node = node.node,
          .incarnation = node.incarnation,
          .owner = is_durable ? 0 : context.client.key(),
          .preferred_group = context.session.group()};
}

catalog::Bind bind_command_of(const ConnectionContext& context, const Subscription& subscription) {
  const SessionId node = context.client.context().session_id();
  return {.vhost = context.client.login().vhost(),
          .source = context.settings.exchange,
          .destination = subscription.queue,
          .routing_key = subscription.binding_key,
          .arguments = service::to_arguments(binding_arguments_of(subscription)),
          .arguments_octets = subscription.binding_arguments,
          .node = node.node,
          .incarnation = node.incarnation,
          .owner = context.client.key()};
}

// Arguments that were imported can have another order or other integer types.
bool is_same_binding(const catalog::Bind& a, const catalog::Bind& b) {
  return a.destination == b.destination && a.routing_key == b.routing_key &&
         routing::identity_of(catalog::header_fields(a.arguments)) ==
             routing::identity_of(catalog::header_fields(b.arguments));
}

Result<void> may_use_queue(service::Client& client, const std::string& name) {
  using service::Access, service::Resource;
  if (!queue_exists(client, name))
    if (auto allowed = client.login().may(Access::configure, Resource::queue, name); !allowed)
      return allowed;
  return client.login().may(Access::read, Resource::queue, name);
}

}  // namespace

SubscriptionChange::SubscriptionChange(ConnectionContext& context, SubscriptionTable& table,
                                       const Subscribe& packet)
    : context_(context),
      table_(table),
      answer_type_(PacketType::suback),
      packet_id_(packet.packet_id) {
  for (const Subscribe::Entry& entry : packet.entries)
    add_item(entry, packet.subscription_id);
  start();
}

SubscriptionChange::SubscriptionChange(ConnectionContext& context, SubscriptionTable& table,
                                       const Unsubscribe& packet)
    : context_(context),
      table_(table),
      answer_type_(PacketType::unsuback),
      packet_id_(packet.packet_id) {
  for (const std::string_view filter : packet.filters)
    add_item({filter, {}}, 0);
  start();
}

void SubscriptionChange::add_item(const Subscribe::Entry& entry, std::uint32_t id) {
  const Settings& settings = context_.settings;
  std::optional<Subscription> wanted =
      make_subscription(entry, id,
                        {context_.client_id, context_.version, settings.exact_topics,
                         settings.sparkplug, context_.is_bridge});
  Item& item = items_.emplace_back();
  if (!wanted) {
    item.reason = ReasonCode::topic_filter_invalid;
    return;
  }
  item.wanted = *std::move(wanted);
  if (const Subscription* same = table_.find_same(item.wanted)) item.replaced = *same;
  if (subscribes()) return;
  if (item.replaced)
    item.wanted = *item.replaced;
  else
    item.reason = ReasonCode::no_subscription_existed;
}

void SubscriptionChange::start() {
  std::map<std::pair<bool, std::string_view>, std::size_t> last_use;
  for (std::size_t i = items_.size(); i-- > 0;) {
    const Subscription& wanted = items_[i].wanted;
    const auto [last, is_new] = last_use.try_emplace(
        {wanted.is_exact, wanted.is_exact ? wanted.text : wanted.binding_key}, i);
    if (!is_new) items_[i].repeated_by = last->second;
  }
  authorize();
}

void SubscriptionChange::authorize() {
  service::Login& login = context_.client.login();
  for (; authorized_ < items_.size(); ++authorized_) {
    Item& item = items_[authorized_];
    if (item.reason != ReasonCode::success || item.repeated_by) continue;
    const auto allowed = login.attempt([&] { return check_permissions(item); });
    if (!allowed) return login.when_decided(guard_.guard([this] { authorize(); }));
    if (!*allowed) refuse(item, ReasonCode::not_authorized, allowed->error().text);
  }
  if (subscribes()) register_pending_filters();
  const auto proceed = [this] {
    submit();
    end_wait();
  };
  if (!must_verify_session()) return proceed();
  context_.session.verify(guard_.guard(proceed));
}

// A node that has stalled can read the packet before it learns of a takeover.
bool SubscriptionChange::must_verify_session() const {
  // No successor inherits these subscriptions, and many clients do not wait for UNSUBACK.
  if (!subscribes() && context_.session_expiry_seconds == 0) return false;
  return std::ranges::any_of(items_, [this](const Item& item) { return changes_binding(item); });
}

bool SubscriptionChange::changes_binding(const Item& item) const {
  if (item.reason != ReasonCode::success || item.repeated_by) return false;
  return !subscribes() || item.replaced != item.wanted;
}

Result<void> SubscriptionChange::check_permissions(const Item& item) const {
  using service::Access, service::Resource;
  service::Client& client = context_.client;
  service::Login& login = client.login();
  const Subscription& wanted = item.wanted;
  const std::string& exchange = context_.settings.exchange;
  Result<void> allowed = login.may(Access::write, Resource::queue, wanted.queue);
  // A client must be able to end a subscription whose read permission was revoked.
  if (!subscribes()) return allowed;
  if (allowed) allowed = may_use_queue(client, wanted.queue);
  if (allowed && wanted.is_shared())
    allowed = may_use_queue(client, mqtt_queue_name(context_.client_id, 1));
  if (allowed) allowed = login.may(Access::read, Resource::exchange, exchange);
  if (!allowed) return allowed;
  return login.permissions().check_bind(client.context().catalog(), exchange, wanted.binding_key);
}

void SubscriptionChange::register_pending_filters() {
  RequestedFilters request{context_.client.login().vhost(), {}};
  for (const Item& item : items_) {
    if (request.filters.size() == context_.pending_filters->room()) break;
    if (item.reason != ReasonCode::success || item.repeated_by || item.replaced) continue;
    if (const std::optional<ParsedFilter> parsed = parse_filter(item.wanted.text))
      request.filters.emplace_back(parsed->filter);
  }
  if (!request.filters.empty()) pending_.emplace(*context_.pending_filters, std::move(request));
}

void SubscriptionChange::submit() {
  std::size_t count = table_.size(), shared_count = table_.shared().size();
  std::map<std::string, std::vector<Item*>> by_queue;
  for (Item& item : items_) {
    if (!changes_binding(item)) continue;
    const bool is_new = !item.replaced && table_.find(item.wanted.text) == nullptr;
    if (is_new && (++count > context_.settings.max_subscriptions ||
                   (item.wanted.is_shared() && ++shared_count > max_shared_subscriptions)))
      refuse(item, ReasonCode::quota_exceeded, "the session has too many subscriptions");
    else
      by_queue[item.wanted.queue].push_back(&item);
  }
  // The bindings of shared subscriptions name this queue, so its command goes first.
  const std::string own = mqtt_queue_name(context_.client_id, 1);
  if (const auto first = by_queue.extract(own))
    submit_for(own, first.mapped());
  else if (shared_count > 0 && !queue_exists(context_.client, own))
    submit_for(own, {});
  for (const auto& [queue, items] : by_queue)
    submit_for(queue, items);
}

void SubscriptionChange::submit_for(const std::string& queue, const std::vector<Item*>& items) {
  service::Client& client = context_.client;
  catalog::ChangeMqttSubscriptions command;
  command.author = context_.session.writer().begin_change();
  // A shared queue's last member may leave before the command applies, so it is always declared.
  if (subscribes() &&
      (!queue_exists(client, queue) || queue.ends_with(catalog::mqtt_shared_queue_suffix)))
    command.queue = queue_declaration_of(context_, queue);
  for (const Item* item : items) {
    if (subscribes()) command.added.push_back(bind_command_of(context_, item->wanted));
    if (!item->replaced) continue;
    catalog::Bind old = bind_command_of(context_, *item->replaced);
    if (!subscribes() || !is_same_binding(old, command.added.back()))
      command.removed.push_back({std::move(old)});
  }
  ++waits_;
  ++commands_in_flight_;
  auto done = guard_.guard(
      [this, items](const Result<catalog::Outcome>& outcome) { on_outcome(items, outcome); });
  if (command.queue && command.queue->exclusive)
    client.exclusive_queues().declare(std::move(command), std::move(done));
  else
    client.context().definitions().define(std::move(command), std::move(done));
}

// If the outcome is unknown, the next connection reads the subscriptions from the catalog.
void SubscriptionChange::on_outcome(const std::vector<Item*>& items,
                                    const Result<catalog::Outcome>& outcome) {
  --commands_in_flight_;
  context_.client.work_budget().touch();
  if (!outcome) return context_.fail_with(outcome.error());
  context_.session.writer().end_change();
  // This is also the error of a fenced connection, which then fails to verify its session.
  if (outcome->error && outcome->error->code == ReplyCode::resource_locked && retries_left_ > 0)
    found_stale_queue_ = true;
  if (found_stale_queue_) return end_wait();
  for (Item* item : items) {
    if (const std::optional<Error>& error = outcome->error) {
      const bool is_over_limit = error->code == ReplyCode::precondition_failed;
      refuse(*item, is_over_limit ? ReasonCode::quota_exceeded : ReasonCode::unspecified_error,
             error->text);
      continue;
    }
    // Another filter of this packet may have replaced it already.
    const Subscription* old = item->replaced ? table_.find(item->replaced->text) : nullptr;
    if (old != nullptr && *old == item->replaced) table_.erase(old->text);
    if (subscribes()) table_.put(item->wanted);
  }
  end_wait();
}

void SubscriptionChange::end_wait() {
  if (waits_ == 1 && std::exchange(found_stale_queue_, false)) return replace_stale_queues();
  --waits_;
  context_.client.work_budget().touch();
}

// Below feature level 4, a replaced connection's SUBSCRIBE can create its queue after this
// connection has opened. The ids are read before the session is verified, so they cannot be those
// of a successor's queues.
void SubscriptionChange::replace_stale_queues() {
  --retries_left_;
  const service::Login& login = context_.client.login();
  const catalog::Snapshot& snapshot = context_.client.context().catalog();
  std::vector<QueueId> stale = mqtt_session_queues(snapshot, login.vhost(), context_.client_id);
  std::erase_if(
      stale, [&](QueueId id) { return queue_exists(context_.client, snapshot.queue(id)->name); });
  context_.session.verify(guard_.guard([this, stale] {
    for (const QueueId id : stale)
      context_.client.context().definitions().define(catalog::DeleteQueue{id},
                                                     [](const Result<catalog::Outcome>&) {});
    submit();
    end_wait();
  }));
}

void SubscriptionChange::refuse(Item& item, ReasonCode reason, const std::string& text) {
  item.reason = reason;
  if (is_failure(disconnect_reason_)) return;
  refusal_ = text;
  if (subscribes() &&
      (reason != ReasonCode::not_authorized || context_.settings.disconnect_on_unauthorized))
    disconnect_reason_ = reason;
}

std::vector<std::string> SubscriptionChange::take_retained_filters() {
  std::vector<std::string> filters;
  if (!subscribes() || std::exchange(are_filters_taken_, true)) return filters;
  for (const Item& item : items_) {
    const RetainHandling handling = item.wanted.options.retain_handling;
    if (reason_of(item) == ReasonCode::success && !item.wanted.is_shared() &&
        (handling == RetainHandling::send ||
         (handling == RetainHandling::send_if_new && !item.replaced)))
      filters.push_back(item.wanted.text);
  }
  return filters;
}

void SubscriptionChange::answer() {
  SubscriptionAck ack{answer_type_, packet_id_, {}};
  for (const Item& item : items_) {
    const ReasonCode reason = reason_of(item);
    const bool is_granted = subscribes() && reason == ReasonCode::success;
    ack.reasons.push_back(is_granted ? static_cast<ReasonCode>(item.wanted.options.qos) : reason);
  }
  encode(context_.output.packets(), context_.version, ack);
  if (is_failure(disconnect_reason_))
    context_.fail(disconnect_reason_, refusal_);
  else if (!refusal_.empty())
    runtime::log_warning("connection {}: {}", context_.client.name(), refusal_);
}

}  // namespace warren::mqtt
