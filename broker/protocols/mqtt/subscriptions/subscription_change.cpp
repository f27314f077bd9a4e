#include "broker/protocols/mqtt/subscriptions/subscription_change.h"

#include <algorithm>
#include <map>
#include <string_view>
#include <utility>

#include "broker/catalog/arguments.h"
#include "broker/protocols/mqtt/codec/encode.h"
#include "broker/protocols/mqtt/codec/topic.h"
#include "broker/protocols/mqtt/session/mqtt_queues.h"
#include "broker/runtime/refusal_log.h"
#include "broker/service/access/limit_refusals.h"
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
          .preferred_group = context.session.group(),
          .declared_by = context.client.login().user().name};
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

// An operator may have removed it.
bool has_binding(const ConnectionContext& context, const Subscription& subscription) {
  const catalog::Bind bind = bind_command_of(context, subscription);
  return context.client.context().catalog().mqtt_bindings().contains(
      {.vhost = bind.vhost,
       .source = bind.source,
       .destination = bind.destination,
       .routing_key = bind.routing_key,
       .arguments = catalog::BindingArguments(bind.arguments, bind.arguments_octets)});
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
                                       const std::vector<SubscriptionRequest>& batch)
    : context_(context), table_(table) {
  for (const SubscriptionRequest& request : batch) {
    requests_.push_back({request.subscribes ? PacketType::suback : PacketType::unsuback,
                         request.packet_id, request.entries.size()});
    for (const SubscriptionRequest::Entry& entry : request.entries)
      add_item(request, entry);
  }
  mark_repeated_items();
  authorize();
}

void SubscriptionChange::add_item(const SubscriptionRequest& request,
                                  const SubscriptionRequest::Entry& entry) {
  const Settings& settings = context_.settings;
  std::optional<Subscription> wanted =
      make_subscription({entry.filter, entry.options}, request.subscription_id,
                        {context_.client_id, context_.version, settings.exact_topics,
                         settings.sparkplug, context_.is_bridge});
  Item& item = items_.emplace_back();
  item.subscribes = request.subscribes;
  if (!wanted) {
    item.reason = ReasonCode::topic_filter_invalid;
    return;
  }
  item.wanted = *std::move(wanted);
  if (const Subscription* same = table_.find_same(item.wanted)) item.replaced = *same;
  if (item.subscribes)
    item.is_in_force = item.replaced == item.wanted && has_binding(context_, item.wanted);
  else if (item.replaced)
    item.wanted = *item.replaced;
  else
    item.reason = ReasonCode::no_subscription_existed;
}

void SubscriptionChange::mark_repeated_items() {
  std::map<std::pair<bool, std::string_view>, std::size_t> last_use;
  for (std::size_t i = items_.size(); i-- > 0;) {
    const Subscription& wanted = items_[i].wanted;
    const auto [last, is_new] = last_use.try_emplace(
        {wanted.is_exact, wanted.is_exact ? wanted.text : wanted.binding_key}, i);
    if (!is_new) items_[i].repeated_by = last->second;
  }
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
  register_pending_filters();
  prepare_session(guard_.guard([this] {
    submit();
    end_wait();
  }));
}

void SubscriptionChange::prepare_session(std::function<void()> proceed) {
  bool adds = false, replaces = false;
  MqttInventory lasting{.subscriptions = table_.size()};
  for (const Item& item : items_) {
    if (!changes_binding(item)) continue;
    adds |= item.subscribes;
    replaces |= item.replaced.has_value();
    if (!item.subscribes) --lasting.subscriptions;
  }
  // If the connection ends before the change is recorded, it must not look like a loss.
  if (replaces && keeps_inventory())
    return context_.session.record_inventory(lasting, std::move(proceed));
  // A node that has stalled can read the packet before it learns of a takeover, and a command that
  // is queued without a quorum would take effect after the connection has ended. Because of
  // fencing, both matter only to a persistent session. Many clients do not wait for UNSUBACK.
  const bool needs_check = context_.session_expiry_seconds > 0 && (adds || replaces);
  if (needs_check) return context_.session.verify(std::move(proceed));
  proceed();
}

bool SubscriptionChange::keeps_inventory() const {
  return context_.session_expiry_seconds > 0;
}

bool SubscriptionChange::changes_binding(const Item& item) {
  return item.reason == ReasonCode::success && !item.repeated_by && !item.is_in_force;
}

Result<void> SubscriptionChange::check_permissions(const Item& item) const {
  using service::Access, service::Resource;
  service::Client& client = context_.client;
  service::Login& login = client.login();
  const Subscription& wanted = item.wanted;
  Result<void> allowed = login.may(Access::write, Resource::queue, wanted.queue);
  if (allowed && item.subscribes) allowed = may_use_queue(client, wanted.queue);
  if (allowed && item.subscribes && wanted.is_shared())
    allowed = may_use_queue(client, mqtt_queue_name(context_.client_id, 1));
  if (!allowed) return allowed;
  // An UNSUBSCRIBE needs this too. The messages that a revoked subscription has queued would
  // otherwise be delivered, because only existing subscriptions are checked.
  return login.may_subscribe(context_.settings.exchange, wanted.binding_key);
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
  std::vector<Item*> ended;
  bool adds_shared = false;
  for (Item& item : items_) {
    if (!changes_binding(item)) continue;
    const bool is_shared = item.wanted.is_shared();
    const bool is_listed = table_.find(item.wanted.text) != nullptr;
    if (!item.subscribes) {
      count -= is_listed;
      shared_count -= is_listed && is_shared;
      ended.push_back(&item);
      continue;
    }
    const bool is_new = !item.replaced && !is_listed;
    if (is_new && count >= context_.settings.max_subscriptions) {
      refuse(item, ReasonCode::quota_exceeded,
             "the session has too many subscriptions: raise mqtt.max_subscriptions");
    } else if (is_new && is_shared && shared_count >= max_shared_subscriptions) {
      refuse(item, ReasonCode::quota_exceeded, "the session has too many shared subscriptions");
    } else {
      count += is_new;
      shared_count += is_new && is_shared;
      adds_shared |= is_shared;
      by_queue[item.wanted.queue].push_back(&item);
    }
  }
  // The bindings of shared subscriptions name this queue, so its command goes first.
  const std::string own = mqtt_queue_name(context_.client_id, 1);
  if (const auto first = by_queue.extract(own))
    submit_for(own, first.mapped());
  else if (adds_shared && !queue_exists(context_.client, own))
    submit_for(own, {});
  for (const auto& [queue, items] : by_queue)
    submit_for(queue, items);
  // These go last, so that a client that swaps overlapping filters misses no message.
  if (!ended.empty()) submit_for({}, ended);
}

void SubscriptionChange::submit_for(const std::string& queue, const std::vector<Item*>& items) {
  service::Client& client = context_.client;
  catalog::ChangeMqttSubscriptions command;
  command.author = context_.session.writer().begin_change();
  // A shared queue's last member may leave before the command applies, so it is always declared.
  if (!queue.empty() &&
      (!queue_exists(client, queue) || queue.ends_with(catalog::mqtt_shared_queue_suffix)))
    command.queue = queue_declaration_of(context_, queue);
  for (const Item* item : items) {
    if (item->subscribes) command.added.push_back(bind_command_of(context_, item->wanted));
    if (!item->replaced) continue;
    catalog::Bind old = bind_command_of(context_, *item->replaced);
    if (!item->subscribes || !is_same_binding(old, command.added.back()))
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
  if (outcome->error && outcome->error->code == ReplyCode::resource_locked)
    return context_.session.verify(
        guard_.guard([this, items, error = outcome->error] { complete_items(items, error); }));
  if (outcome->error) service::note_if_queue_limit(context_.client, outcome->error->text);
  complete_items(items, outcome->error);
}

void SubscriptionChange::complete_items(const std::vector<Item*>& items,
                                        const std::optional<Error>& error) {
  for (Item* item : items) {
    if (error) {
      const bool is_over_limit = error->code == ReplyCode::precondition_failed;
      refuse(*item, is_over_limit ? ReasonCode::quota_exceeded : ReasonCode::unspecified_error,
             error->text);
      continue;
    }
    // Another filter of this packet may have replaced it already.
    const Subscription* old = item->replaced ? table_.find(item->replaced->text) : nullptr;
    if (old != nullptr && *old == item->replaced) table_.erase(old->text);
    if (item->subscribes) table_.put(item->wanted);
    has_changed_table_ = true;
  }
  end_wait();
}

void SubscriptionChange::end_wait() {
  if (waits_ == 1 && std::exchange(has_changed_table_, false) && keeps_inventory())
    return context_.session.record_inventory(table_.inventory(),
                                             guard_.guard([this] { end_wait(); }));
  --waits_;
  context_.client.work_budget().touch();
}

void SubscriptionChange::refuse(Item& item, ReasonCode reason, const std::string& text) {
  item.reason = reason;
  if (is_failure(disconnect_reason_)) return;
  refusal_ = text;
  if (item.subscribes &&
      (reason != ReasonCode::not_authorized || context_.settings.disconnect_on_unauthorized))
    disconnect_reason_ = reason;
}

std::vector<std::string> SubscriptionChange::take_retained_filters() {
  std::vector<std::string> filters;
  if (std::exchange(are_filters_taken_, true)) return filters;
  for (const Item& item : items_) {
    const RetainHandling handling = item.wanted.options.retain_handling;
    if (item.subscribes && reason_of(item) == ReasonCode::success && !item.wanted.is_shared() &&
        (handling == RetainHandling::send ||
         (handling == RetainHandling::send_if_new && !item.replaced)))
      filters.push_back(item.wanted.text);
  }
  return filters;
}

void SubscriptionChange::answer() {
  auto item = items_.begin();
  for (const Request& request : requests_) {
    SubscriptionAck ack{request.answer_type, request.packet_id, {}};
    for (; ack.reasons.size() < request.items; ++item) {
      const ReasonCode reason = reason_of(*item);
      const bool is_granted = item->subscribes && reason == ReasonCode::success;
      ack.reasons.push_back(is_granted ? static_cast<ReasonCode>(item->wanted.options.qos)
                                       : reason);
    }
    encode(context_.output.packets(), context_.version, ack);
  }
  if (is_failure(disconnect_reason_))
    context_.fail(disconnect_reason_, refusal_);
  else if (!refusal_.empty())
    runtime::log_refusal(context_.client.login().user().name, context_.client.name(), refusal_);
}

}  // namespace warren::mqtt
