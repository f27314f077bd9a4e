#include "broker/protocols/amqp10/jms/named_subscription.h"

#include <fmt/format.h>
#include <cstdint>
#include <utility>
#include "broker/catalog/names.h"
#include "broker/protocols/amqp10/filters/source_filters.h"
#include "broker/service/audit/audit_log.h"

namespace warren::amqp10 {

namespace {

// Bounds the declares and deletes of one attach, if clients keep replacing each other's queue.
constexpr int most_subscription_changes = 16;
constexpr Milliseconds subscription_retry_period{100};
// How long an attach waits for the consumer of a connection that is closing, or for a deletion.
constexpr Milliseconds closing_consumer_wait{1000};
// Removes the queue of a non-durable subscription that never had a consumer, as after an import.
constexpr std::int64_t unused_subscription_expiry_ms = 60'000;

Failure subscription_failure(const Error& error) {
  Failure why = failure_of(error);
  if (why.scope == Failure::Scope::session) why.scope = Failure::Scope::link;
  return why;
}

bool defaults_to_streams(const service::ReactorContext& context, const std::string& vhost) {
  const catalog::VhostInfo* info = context.catalog().vhost(vhost);
  if (info != nullptr && !info->metadata.default_queue_type.empty())
    return info->metadata.default_queue_type == "stream";
  return context.settings().default_queue_type == "stream";
}

}  // namespace

NamedSubscription::NamedSubscription(Link& link, LinkChannel& channel,
                                     service::Subscription consumer,
                                     std::optional<SubscriptionDefinition> wanted)
    : link_(link),
      channel_(channel),
      consumer_(std::move(consumer)),
      is_lookup_(!wanted),
      definition_(std::move(wanted).value_or(SubscriptionDefinition())),
      began_at_(client().context().reactor().now()),
      retry_(client().context().reactor()) {}

bool NamedSubscription::is_durable() const {
  return queue_name().starts_with(catalog::durable_subscription_prefix);
}

// All permissions are checked first, so that a refusal neither creates nor deletes a queue.
void NamedSubscription::attach(Attached then) {
  service::Login& login = client().login();
  const auto allowed = login.attempt([this] { return check_permissions(); });
  if (!allowed) return login.when_decided(attaching_.guard([this, then] { attach(then); }));
  if (!*allowed) return fail(allowed->error());
  attached_ = std::move(then);
  resolve();
}

Result<void> NamedSubscription::check_permissions() const {
  using enum auth::Access;
  service::Login& login = client().login();
  const catalog::Snapshot& catalog = client().context().catalog();
  Result<void> allowed = login.may(read, auth::Resource::queue, queue_name());
  if (is_lookup_) return allowed;
  const std::string& exchange = definition_.exchange;
  if (allowed) allowed = login.may(write, auth::Resource::queue, queue_name());
  if (allowed) allowed = login.may(read, auth::Resource::exchange, exchange);
  if (allowed) allowed = login.permissions().check_bind(catalog, exchange, definition_.topic);
  if (allowed && catalog.exchange(login.vhost(), exchange) == nullptr)
    return std::unexpected(catalog::not_found_exchange(exchange, login.vhost()));
  return allowed;
}

// Runs again after each change, because another client may have changed the queue meanwhile.
void NamedSubscription::resolve() {
  const catalog::QueueInfo* queue = channel_.find_queue(queue_name());
  if (queue == nullptr && is_lookup_)
    return fail(
        {ReplyCode::not_found, fmt::format("there is no durable subscription '{}'", link_.name())});
  if (changes_ == most_subscription_changes) return fail(in_use());
  if (queue == nullptr) return declare();
  const auto stored = SubscriptionDefinition::of(queue->arguments);
  if (!stored)
    return fail({ReplyCode::precondition_failed,
                 catalog::queue_resource(queue->name, queue->vhost) +
                     " is not a subscription; delete it, or choose another subscription name"});
  if (is_lookup_) definition_ = *stored;
  if (!stored->is_shared && client().consumers(queue->id) > 0) return fail(in_use());
  if (*stored == definition_) return consume(queue->id);
  if (stored->is_shared != definition_.is_shared)
    return fail({ReplyCode::precondition_failed,
                 fmt::format("{} durable subscription has this name; unsubscribe from it first",
                             stored->is_shared ? "a shared" : "an unshared")});
  replace();
}

void NamedSubscription::declare() {
  ++changes_;
  service::QueueDeclaration queue{.name = queue_name(),
                                  .durable = true,
                                  .auto_delete = !is_durable(),
                                  .arguments = definition_.arguments(),
                                  .wants_counts = false};
  if (!is_durable()) queue.arguments.add("x-expires", unused_subscription_expiry_ms);
  if (defaults_to_streams(client().context(), client().login().vhost()))
    queue.arguments.add("x-queue-type", "classic");
  const auto declared = [this](const service::DeclaredQueue&) { resolve(); };
  channel_.attempt([&] { return channel_->topology().declare_queue(queue, declared); },
                   [this](const Error& error) { fail(error); });
}

// The owner of a client id does not wait for the consumer that an earlier owner has left on an
// unreachable node. 0: the subscription is shared, or the connection has not claimed its id.
queue::FencingEpoch NamedSubscription::owner_epoch() const {
  return definition_.is_shared ? queue::FencingEpoch() : link_.place().context.client_id_epoch;
}

void NamedSubscription::replace() {
  const auto deleted = [this](std::uint64_t) {
    ++changes_;
    resolve();
  };
  channel_.attempt(
      [&] {
        return channel_->topology().delete_queue(
            {.name = queue_name(), .if_unused = !owner_epoch()}, deleted);
      },
      [this](const Error& error) {
        if (error.code == ReplyCode::precondition_failed) return retry_or_fail(in_use());
        fail(error);
      });
}

// The consumer comes before the binding, so that nobody replaces the queue in between. It has no
// credit until the link is answered.
void NamedSubscription::consume(QueueId queue) {
  consumer_.exclusive = !definition_.is_shared;
  consumer_.filter = definition_.filter;
  consumer_.fencing_epoch = owner_epoch();
  const auto subscribed = [this, queue](const std::string& tag) {
    queue_ = channel_->subscriber().consumers().by_tag().at(tag).queue;
    if (queue_ != queue) return fail(in_use());
    if (is_lookup_) return attached_(tag);
    bind(tag);
  };
  channel_.attempt([&] { return channel_->subscriber().subscribe(consumer_, subscribed); },
                   [this](const Error& error) {
                     if (error.text.ends_with(" in exclusive use")) return retry_or_fail(in_use());
                     if (error.code == ReplyCode::not_found) return retry_or_fail(error);
                     fail(error);
                   });
}

// Every attach binds, because an earlier one may have ended after its declare.
void NamedSubscription::bind(const std::string& consumer_tag) {
  const service::Binding binding{.source = definition_.exchange,
                                 .destination = queue_name(),
                                 .routing_key = definition_.topic,
                                 .is_subscription = true};
  const auto bound = [this, consumer_tag] { attached_(consumer_tag); };
  channel_.attempt([&] { return channel_->topology().bind(binding, bound); },
                   [this](const Error& error) { fail(error); });
}

void NamedSubscription::retry_or_fail(const Error& why) {
  if (client().context().reactor().now() >= began_at_ + closing_consumer_wait) return fail(why);
  retry_.start(subscription_retry_period, [this] { resolve(); });
}

void NamedSubscription::fail(const Error& why) {
  link_.fail(subscription_failure(why));
}

Error NamedSubscription::in_use() const {
  return {ReplyCode::resource_locked,
          fmt::format("the subscription in {} has another consumer; close that one first",
                      catalog::queue_resource(queue_name(), client().login().vhost()))};
}

Source NamedSubscription::stored_source() {
  const auto& [exchange, topic, filter, no_local, is_shared] = definition_;
  address_ = exchange == jms_topic_exchange && !topic.starts_with('/')
                 ? topic
                 : address_of_exchange(exchange, topic);
  filter_set_ = encode_source_filters(filter, no_local.has_value());
  Source source{.address = address_,
                .durable = 2,
                .expiry_policy = "never",
                .filter = Value::of(filter_set_),
                .capabilities = {"topic"}};
  if (is_shared) source.capabilities.emplace_back("shared");
  return source;
}

std::function<void()> NamedSubscription::release(bool unsubscribes, Ended done) {
  attaching_.cut();
  retry_.cancel();
  if (!unsubscribes) return [done = std::move(done)] { done({}); };
  return guard_.guard([this, done = std::move(done)] { unsubscribe(done); });
}

void NamedSubscription::unsubscribe(const Ended& done) {
  service::Login& login = client().login();
  const auto allowed = login.attempt(
      [&] { return login.may(auth::Access::configure, auth::Resource::queue, queue_name()); });
  if (!allowed) return login.when_decided(guard_.guard([this, done] { unsubscribe(done); }));
  if (!*allowed) return done(std::unexpected(subscription_failure(allowed->error())));
  const auto deleted = [this, done](const Result<std::uint64_t>& count) {
    if (count) return done({});
    const bool is_in_use = count.error().code == ReplyCode::precondition_failed;
    done(std::unexpected(subscription_failure(is_in_use ? in_use() : count.error())));
  };
  const service::ReactorContext& context = client().context();
  context.definitions().delete_queue(
      queue_, !owner_epoch(), false,
      service::audited_deletion(context, client().actor(), queue_, guard_.guard(deleted)));
}

}  // namespace warren::amqp10
