#include "broker/service/consume/subscriber.h"

#include <fmt/format.h>
#include <algorithm>
#include <memory>
#include <optional>
#include <utility>
#include <vector>
#include "broker/catalog/arguments.h"
#include "broker/catalog/level_6.h"
#include "broker/catalog/policy/effective_policy.h"
#include "broker/catalog/policy/order_argument.h"
#include "broker/catalog/policy/queue_settings.h"
#include "broker/runtime/log.h"
#include "broker/runtime/system_clock.h"
#include "broker/service/consume/browsing_flow.h"
#include "broker/service/consume/consuming_flow.h"
#include "broker/service/consume/stream_arguments.h"
#include "broker/service/names.h"
#include "broker/service/stats/client_events.h"
#include "broker/service/topology/arguments.h"

namespace warren::service {

namespace {

constexpr std::string_view timeout_argument = "x-consumer-timeout";
constexpr std::int64_t longest_ms = 1'000'000'000'000;  // decades, yet safe to add to a clock

Milliseconds timeout_of(std::int64_t argument) {
  return Milliseconds(std::min(argument, longest_ms));
}

Error timed_out(ChannelNumber channel, Milliseconds timeout) {
  return {
      ReplyCode::precondition_failed,
      fmt::format("delivery acknowledgement on channel {} timed out. Timeout value used: {} ms. "
                  "This timeout value can be configured, see consumers doc guide to learn more",
                  channel.value, timeout.count())};
}

std::string tag_of(const Subscription& wanted) {
  return wanted.tag.empty() ? random_name("amq.ctag-") : wanted.tag;
}

// Adds the queue's name, because the leader knows only its id.
Error with_name(Error error, const std::string& resource) {
  if (error.code == ReplyCode::access_refused) error.text = resource + " in exclusive use";
  if (error.code == ReplyCode::not_found) error.text = "no " + resource;
  return error;
}

// A shared prefetch is capped as a whole.
bool is_cappable(const Consumer& consumer, std::uint32_t shared_prefetch) {
  return !consumer.no_ack && (shared_prefetch == 0 || !consumer.counts());
}

bool has_order_key(const catalog::QueueInfo& queue) {
  return !catalog::order_key_of(queue.arguments).empty();
}

}  // namespace

Subscriber::Subscriber(Client& client, CallSequencer& sequencer, const Parts& parts,
                       DeliverySink& sink)
    : client_(client),
      sequencer_(sequencer),
      consumers_(parts.consumers),
      replies_(parts.replies),
      deliverer_(parts.deliverer),
      ack_tracker_(parts.ack_tracker),
      transactor_(parts.transactor),
      sink_(sink),
      prefetch_(client.context().settings().default_prefetch) {
  apply_prefetch_cap();
}

Result<void> Subscriber::subscribe(const Subscription& wanted,
                                   const Then<const std::string&>& then) {
  return sequencer_.when_authorized("basic.consume",
                                    [this, wanted, then] { return try_subscribe(wanted, then); });
}

Result<void> Subscriber::try_subscribe(const Subscription& wanted,
                                       const Then<const std::string&>& then) {
  const Result<std::string> name = queue_name(wanted.queue);
  if (!name) return std::unexpected(name.error());
  if (*name == peers::reply_queue) return subscribe_to_replies(wanted, then);
  if (auto allowed = client_.login().may(Access::read, Resource::queue, *name); !allowed)
    return allowed;
  const std::string tag = tag_of(wanted);
  if (auto room = check_room(tag, replies_.has_tag(tag)); !room) return room;
  const Result<const catalog::QueueInfo*> queue = client_.login().find_queue(*name);
  if (!queue) return std::unexpected(queue.error());
  if (auto allowed = check_readable((*queue)->id); !allowed) return allowed;
  Result<queue::Consumer> asked = request_of(wanted, **queue);
  if (!asked) return std::unexpected(asked.error());
  const Consumer consumer{.tag = tag,
                          .queue = (*queue)->id,
                          .queue_name = *name,
                          .group = (*queue)->group,
                          .prefetch = wanted.link ? 0 : prefetch_,
                          .no_ack = wanted.no_ack,
                          .exclusive = asked->exclusive,
                          .stream = asked->reading.has_value(),
                          .priority = asked->priority,
                          .arguments = wanted.arguments};
  if (wanted.link && wanted.link->browse && !consumer.stream) {
    add_browser(consumer, asked->filter, *wanted.link);
    then(tag);
    return {};
  }
  asked->tag = tag;
  if (!wanted.link) asked->prefetch = ack_tracker_.windows().first(consumer);
  if (is_cappable(consumer, shared_prefetch())) asked->prefetch = capped(asked->prefetch);
  return register_consumer(consumer, *asked, **queue, wanted.link, then);
}

// A browser's number is known only to this channel, and is far above those that the node assigns.
void Subscriber::add_browser(Consumer browser, std::string filter, const LinkOptions& link) {
  browser.number = ConsumerNumber(UINT64_MAX);
  while (consumers_.find(browser.number) != nullptr)
    browser.number = browser.number.previous();
  browser.browses = browser.no_ack = true;
  browser.exclusive = false;
  browser.credit =
      std::make_shared<BrowsingFlow>(flow_context(browser, link), std::move(filter),
                                     [this, number = browser.number] { on_cancelled(number); });
  consumers_.add(browser);
  tell_consumer(client_, sequencer_.number(), browser, Lifecycle::created);
}

CreditFlow::Context Subscriber::flow_context(const Consumer& consumer,
                                             const LinkOptions& link) const {
  const ReactorContext& context = client_.context();
  const auto report = [&client = client_, on_report = link.on_report](const CreditReport& result) {
    client.work_budget().touch();
    on_report(result);
  };
  return {context.reactor(), context.groups(), deliverer_,      context.memory(),
          consumer.group,    consumer.queue,   consumer.number, report};
}

void Subscriber::set_credit(const std::string& tag, const CreditRequest& request) {
  const Consumer* consumer = consumers_.find(tag);
  if (consumer != nullptr && consumer->credit) consumer->credit->set(request);
}

Result<void> Subscriber::check_room(const std::string& tag, bool taken) const {
  if (taken || consumers_.by_tag().contains(tag))
    return fail(ReplyCode::not_allowed, fmt::format("attempt to reuse consumer tag '{}'", tag));
  const std::uint32_t most = client_.context().settings().consumer_max;
  if (consumers_.by_tag().size() >= most)
    return fail(ReplyCode::not_allowed,
                fmt::format("reached maximum ({}) of consumers per channel", most));
  return client_.login().quota().check_growth("consumers");
}

Result<void> Subscriber::subscribe_to_replies(const Subscription& wanted,
                                              const Then<const std::string&>& then) {
  if (auto room = check_room(wanted.tag, false); !room) return room;
  if (!wanted.no_ack)
    return fail(ReplyCode::precondition_failed, "reply consumer cannot acknowledge");
  if (replies_.is_open()) return fail(ReplyCode::precondition_failed, "reply consumer already set");
  replies_.open(tag_of(wanted), client_.context().session_id(), sequencer_.key());
  then(replies_.tag());
  return {};
}

// Builds the request without tag and prefetch.
Result<queue::Consumer> Subscriber::request_of(const Subscription& wanted,
                                               const catalog::QueueInfo& queue) const {
  const std::string resource = resource_of(queue);
  // A shovel cancels this consumer at once, which would delete the queue. It recognizes the refusal
  // by the name x-stream-offset.
  if (queue.auto_delete && wanted.arguments.contains("x-warren-stream-probe"))
    return fail(ReplyCode::precondition_failed,
                fmt::format("invalid arg 'x-stream-offset' for {}: it is not a stream", resource));
  const auto priority =
      consumer_priority(wanted.arguments, resource, catalog::queue_type_of(queue.arguments));
  if (!priority) return std::unexpected(priority.error());
  if (auto good = check_consumer_timeout(wanted.arguments, resource); !good)
    return std::unexpected(good.error());
  auto filter = consumer_filter(wanted.arguments, resource);
  if (!filter) return std::unexpected(filter.error());
  queue::Consumer asked{.queue = queue.id,
                        .channel = sequencer_.key(),
                        .no_ack = wanted.no_ack,
                        .exclusive = wanted.exclusive,
                        .priority = *priority,
                        .filter = wanted.filter.empty() ? *filter : wanted.filter};
  const bool browses = wanted.link && wanted.link->browse;
  if (!asked.filter.empty() && !browses && has_order_key(queue))
    return fail(ReplyCode::precondition_failed,
                fmt::format("cannot filter {}: it has x-order-key, and a message that no filter "
                            "matches would block its key; route such messages to another queue",
                            resource));
  if (wanted.link) asked.delivery_limit = 0;
  asked.fencing_epoch = wanted.fencing_epoch;
  if (!catalog::is_stream(queue.arguments)) return asked;

  Result<queue::StreamReading> reading = stream_reading(
      wanted.arguments, {resource, !wanted.link && is_chosen_tag(wanted.tag),
                         catalog::is_single_active(queue.arguments), runtime::wall_ms_now()});
  if (!reading) return std::unexpected(reading.error());
  reading->is_automatic &= client_.context().catalog().allows(catalog::level_6);
  asked.reading = *std::move(reading);
  asked.exclusive = false;  // a stream excludes no consumer
  asked.no_ack = false;     // the Deliverer acknowledges for a link that does not
  if (wanted.link) return asked;
  if (prefetch_ == 0)
    return fail(ReplyCode::precondition_failed,
                fmt::format("consumer prefetch count is not set for '{}'", resource));
  if (wanted.no_ack)
    return fail(ReplyCode::not_implemented,
                "automatic acknowledgement not supported by stream queues " + resource);
  if (shared_prefetch() != 0)
    return fail(ReplyCode::not_implemented, resource + " does not support global qos");
  return asked;
}

// Waits for the channel's earlier publishes, which determine where a reader starts and what it gets
// first.
Result<void> Subscriber::register_consumer(const Consumer& consumer, const queue::Consumer& asked,
                                           const catalog::QueueInfo& queue,
                                           const std::optional<LinkOptions>& link,
                                           const Then<const std::string&>& then) {
  auto registered = [this, consumer, link, then, window = asked.prefetch,
                     resource = resource_of(queue), auto_delete = queue.auto_delete,
                     checked = client_.login().permission_version()](
                        const Result<ConsumerNumber>& number) -> Result<void> {
    if (!number) return std::unexpected(with_name(number.error(), resource));
    Consumer mine = consumer;
    mine.number = *number;
    if (link) mine.credit = std::make_shared<ConsumingFlow>(flow_context(mine, *link));
    consumers_.add(mine);
    client_.login().permissions().recheck_since(checked);
    tell_consumer(client_, sequencer_.number(), mine, Lifecycle::created);
    ack_tracker_.windows().add(mine, window);
    if (window != capped(mine.prefetch)) tell_prefetch(mine);
    ack_tracker_.unacked().expect_within(ack_timeout(mine.queue, mine.number));
    if (auto_delete) auto_deleted_.insert(mine.queue);
    if (auto_deleted_.size() > 2 * consumers_.by_tag().size())
      std::erase_if(auto_deleted_, [this](QueueId id) {
        return client_.context().catalog().queue(id) == nullptr;
      });
    then(mine.tag);
    return {};
  };
  return sequencer_.after_decided("basic.consume", [this, group = queue.group, asked, registered] {
    client_.context().groups().ask(group, queue_group::Consume{asked},
                                   sequencer_.wait("basic.consume", registered));
    return Result<void>();
  });
}

Result<void> Subscriber::cancel(const std::string& tag, const Then<>& then) {
  // Wait for the body: the reply would be queued behind it anyway, and deleting an auto-delete
  // queue would delete the body.
  if (deliverer_.sends_body()) {
    deliverer_.when_body_sent(
        sequencer_.wait("basic.cancel", [this, tag, then] { return cancel(tag, then); }));
    sequencer_.wait_for_ever();
    return {};
  }
  if (replies_.has_tag(tag)) replies_.close();
  Consumer* consumer = consumers_.find(tag);
  if (consumer == nullptr) {
    then();
    return {};
  }
  consumer->cancelling = true;
  auto heard =
      sequencer_.wait("basic.cancel", [this, tag, then](const Result<queue_group::Heard>&) {
        end_cancelled(tag, then);
        return Result<void>();
      });
  client_.context().groups().ask(consumer->group, queue_group::Cancel{consumer->number},
                                 std::move(heard));
  return {};
}

// Called after the last delivery. An auto-delete queue is deleted with its last consumer, before
// the reply.
void Subscriber::end_cancelled(const std::string& tag, const Then<>& then) {
  const Consumer* consumer = consumers_.find(tag);
  if (consumer == nullptr) return then();
  const QueueId id = consumer->queue;
  deliverer_.end(*consumer);
  const auto reads_it = [id](const auto& other) { return other.second.queue == id; };
  if (!auto_deleted_.contains(id) || std::ranges::any_of(consumers_.by_tag(), reads_it) ||
      client_.context().catalog().queue(id) == nullptr)
    return then();
  auto_deleted_.erase(id);
  auto deleted = sequencer_.wait("basic.cancel", [then](const Result<void>& result) {
    if (result) then();
    return result;
  });
  delete_queues(client_.context().definitions(), {id}, true, deleted);
}

// A node without its routing lease may have missed a revocation.
Result<void> Subscriber::get(std::string_view name, bool no_ack, const Then<bool>& then) {
  if (!client_.work_budget().may_route())
    return sequencer_.after_routable("basic.get", [this, name = std::string(name), no_ack, then] {
      return get(name, no_ack, then);
    });
  return sequencer_.when_authorized("basic.get", [this, name = std::string(name), no_ack, then] {
    return try_get(name, no_ack, then);
  });
}

Result<void> Subscriber::try_get(std::string_view name, bool no_ack, const Then<bool>& then) {
  const Result<const catalog::QueueInfo*> queue = client_.login().use_queue(Access::read, name);
  if (!queue) return std::unexpected(queue.error());
  if (auto allowed = check_readable((*queue)->id); !allowed) return allowed;
  if (catalog::is_stream((*queue)->arguments))
    return fail(ReplyCode::not_implemented,
                "basic.get not supported by stream queues " + resource_of(**queue));
  if (!no_ack && prefetch_cap_ != 0 && unacknowledged() >= prefetch_cap_)
    return fail(ReplyCode::content_too_large,
                "memory is short, and this user holds too many unacknowledged messages: "
                "acknowledge them before getting more");
  const GroupId group = (*queue)->group;
  auto got = [this, group, id = (*queue)->id, name = (*queue)->name, no_ack, then,
              checked = client_.login().permission_version()](
                 const queue::GetReply& reply) -> Result<void> {
    if (reply.error) return std::unexpected(*reply.error);
    // The answer may have taken as long as a network outage.
    if (reply.delivery &&
        (!client_.work_budget().may_route() ||
         (client_.login().permission_version() != checked && !check_readable(id)))) {
      ack_tracker_.give_back(group, *reply.delivery);
      return get(name, no_ack, then);
    }
    if (reply.delivery) {
      ack_tracker_.unacked().expect_within(ack_timeout(reply.delivery->queue, {}));
      deliverer_.take_got(reply, group, no_ack);
    } else {
      sequencer_.stats().count(metrics::Flow::get_empty, id);
    }
    then(reply.delivery.has_value());
    return {};
  };
  const queue_group::Get query{
      {sequencer_.origin(Purpose::none), (*queue)->id, no_ack, has_order_key(**queue)}};
  return sequencer_.after_decided("basic.get", [this, group, query, got] {
    client_.context().groups().ask(group, query,
                                   sequencer_.answer<queue::GetReply>("basic.get", got));
    return Result<void>();
  });
}

Result<void> Subscriber::settle(DeliveryTag tag, bool multiple, queue::SettleKind kind,
                                std::string_view annotations) {
  const bool known = ack_tracker_.unacked().take(tag, multiple, [&](const Handed& handed) {
    const queue::SettleKind effective = ack_tracker_.effective_kind(handed, kind);
    if (transactor_.is_selected())
      transactor_.keep(handed, effective);
    else
      ack_tracker_.settle(handed, effective, annotations);
  });
  if (!known)
    return fail(ReplyCode::precondition_failed, fmt::format("unknown delivery tag {}", tag.value));
  ack_tracker_.windows().tell();
  return {};
}

void Subscriber::recover() {
  ack_tracker_.unacked().take_all([this](const Handed& handed) {
    ack_tracker_.settle(handed,
                        ack_tracker_.effective_kind(handed, queue::SettleKind::requeue_nack));
  });
  ack_tracker_.windows().tell();
}

Result<void> Subscriber::recover(const Then<>& then) {
  recover();
  deliverer_.pause();
  return sequencer_.after_decided("basic.recover", [this, then] {
    then();
    deliverer_.resume();
    return Result<void>();
  });
}

void Subscriber::share_prefetch(std::uint32_t limit) {
  ConsumerWindows& windows = ack_tracker_.windows();
  shared_prefetch_ = limit;
  if (limit != 0) limit = capped(limit);
  if (limit == windows.limit()) return;
  const bool first = windows.limit() == 0;
  windows.set_limit(limit);
  for (const auto& [tag, consumer] : consumers_.by_tag())
    if (limit == 0 && consumer.counts())
      tell_prefetch(consumer);
    else if (first)
      windows.add(consumer, capped(consumer.prefetch));
  if (first) {
    const auto took = [&windows](const Handed& handed) {
      if (handed.counts()) windows.took(handed.consumer);
    };
    ack_tracker_.unacked().for_each(took);
    for (const Transaction::Settled& settled : transactor_.settled())
      took(settled.handed);
    for (const queue::Delivery& delivery : deliverer_.withheld())
      if (const Consumer* to = consumers_.find(delivery.consumer); to != nullptr && to->counts())
        windows.took(to->number);
  }
  windows.spread();
}

std::uint32_t Subscriber::capped(std::uint32_t prefetch) const {
  if (prefetch_cap_ == 0) return prefetch;
  return prefetch == 0 ? prefetch_cap_ : std::min(prefetch, prefetch_cap_);
}

void Subscriber::tell_prefetch(const Consumer& consumer) {
  if (is_cappable(consumer, shared_prefetch()))
    client_.context().groups().grant(
        consumer.group, queue_group::Prefetch{consumer.number, capped(consumer.prefetch)});
}

void Subscriber::apply_prefetch_cap() {
  const Login& login = client_.login();
  const std::uint32_t cap =
      client_.context().restrictions().prefetch_cap(login.vhost(), login.user().name);
  if (std::exchange(prefetch_cap_, cap) == cap) return;
  share_prefetch(shared_prefetch_);
  for (const auto& [tag, consumer] : consumers_.by_tag())
    tell_prefetch(consumer);
}

void Subscriber::on_cancelled(ConsumerNumber number) {
  Consumer* consumer = consumers_.find(number);
  if (consumer == nullptr) return;
  if (consumer->cancelling) return deliverer_.end(*consumer);
  consumer->gone = true;
  if (defers_cancels_) return;
  const std::string tag = consumer->tag;
  deliverer_.end(*consumer);
  sink_.on_cancelled(tag);
}

void Subscriber::tell_deferred_cancels() {
  defers_cancels_ = false;
  std::vector<ConsumerNumber> gone;
  for (const auto& [tag, consumer] : consumers_.by_tag())
    if (consumer.gone) gone.push_back(consumer.number);
  for (ConsumerNumber number : gone)
    on_cancelled(number);
}

void Subscriber::withdraw(const Consumer& consumer) {
  sink_.on_withdrawn();
  client_.context().groups().ask(consumer.group, queue_group::Cancel{consumer.number},
                                 [](const Result<queue_group::Heard>&) {});
}

void Subscriber::cancel_unreadable() {
  if (consumers_.by_tag().empty() || unchecked_) return;
  const std::uint64_t version = client_.login().permission_version();
  if (std::exchange(checked_version_, version) == version) return;
  unchecked_ = std::make_unique<Unchecked>(Unchecked{.sources = sink_.sources()});
  for (const auto& [tag, consumer] : consumers_.by_tag())
    unchecked_->consumers.push_back(consumer.number);
  check_unchecked();
}

Result<void> Subscriber::check_readable(QueueId id) {
  const catalog::Snapshot& catalog = client_.context().catalog();
  const catalog::QueueInfo* queue = catalog.queue(id);
  if (queue == nullptr) return {};
  if (auto allowed = client_.login().may(Access::read, Resource::queue, queue->name); !allowed)
    return allowed;
  return client_.own_bindings().check(catalog, client_.login(), id);
}

// Consumers continue while an authorizer has yet to decide, or is unavailable.
void Subscriber::check_unchecked() {
  Login& login = client_.login();
  auto& [numbers, sources] = *unchecked_;
  const auto check_next = [&]() -> Result<void> {
    if (numbers.empty())
      return login.may_subscribe(sources.back().exchange, sources.back().routing_key);
    const Consumer* consumer = consumers_.find(numbers.back());
    return consumer != nullptr ? check_readable(consumer->queue) : Result<void>();
  };
  while (sequencer_.is_open() && (!numbers.empty() || !sources.empty())) {
    const std::optional<Result<void>> allowed = login.attempt(check_next);
    if (!allowed)
      return login.when_decided(sequencer_.callbacks().guard([this] { check_unchecked(); }));
    // Each further check could wait for the authorizer's timeout, and delay the client's calls.
    if (!*allowed && !is_revocation(*allowed)) break;
    if (numbers.empty()) {
      if (!*allowed) sink_.on_source_revoked(allowed->error());
      sources.pop_back();
    } else {
      if (!*allowed) revoke(numbers.back(), allowed->error());
      numbers.pop_back();
    }
  }
  unchecked_.reset();
}

void Subscriber::revoke(ConsumerNumber number, const Error& why) {
  const Consumer& consumer = *consumers_.find(number);
  runtime::log_warning("connection {}: its consumer of queue '{}' is cancelled: {}", client_.name(),
                       consumer.queue_name, why.text);
  client_.work_budget().touch();
  withdraw(consumer);
  if (sink_.supports_cancel_notify()) return on_cancelled(number);
  deliverer_.end(consumer);
  sequencer_.sink().on_refused(why, ChannelSink::Cause::consumer);
}

void Subscriber::cancel_replies() {
  if (!replies_.is_open()) return;
  const std::string tag = replies_.tag();
  replies_.close();
  sink_.on_cancelled(tag);
}

// Taken from the consumer's argument, else the queue's, else the configuration for a quorum queue.
// 0 means no timeout.
Milliseconds Subscriber::ack_timeout(QueueId queue, ConsumerNumber number) const {
  if (const Consumer* consumer = consumers_.find(number))
    if (auto own = consumer->arguments.as_integer(timeout_argument)) return timeout_of(*own);
  const catalog::Snapshot& catalog = client_.context().catalog();
  const catalog::QueueInfo* info = catalog.queue(queue);
  if (info == nullptr) return Milliseconds(0);
  if (auto given = catalog::integer_argument(
          catalog::effective_arguments(*info, *catalog.policies()), timeout_argument))
    return timeout_of(*given);
  if (catalog::queue_type_of(info->arguments) != "quorum") return Milliseconds(0);
  return client_.context().settings().consumer_timeout;
}

// RabbitMQ's consumer_timeout. Only that consumer is cancelled, and its overdue messages are
// requeued. If the client does not support cancel notifications, its channel is closed.
void Subscriber::check_acks(BootTime now) {
  // Adjacent entries usually share a consumer, and a policy lookup for each would be slow.
  std::optional<std::pair<QueueId, ConsumerNumber>> last;
  Milliseconds of_last{0};
  const auto timeout_for = [&](const Handed& handed) {
    if (handed.patience > Milliseconds(0)) return handed.patience;
    const std::pair asked(handed.queue, handed.consumer);
    if (last != asked) of_last = ack_timeout(handed.queue, handed.consumer);
    last = asked;
    return of_last;
  };
  while (const std::optional<Handed> late = ack_tracker_.unacked().overdue(now, timeout_for)) {
    const Milliseconds timeout = timeout_for(*late);
    const bool was_cancelled = late->patience > Milliseconds(0);
    const Consumer* consumer = consumers_.find(late->consumer);
    const bool cancels = !was_cancelled && consumer != nullptr && sink_.supports_cancel_notify();
    // The requeues are submitted at the end of the turn, so the cancel still precedes them.
    sink_.on_timed_out(ack_tracker_.take_from(late->consumer, now, timeout));
    if (cancels) withdraw(*consumer);
    if (cancels)
      on_cancelled(late->consumer);
    else if (!was_cancelled)
      return sequencer_.sink().on_refused(timed_out(sequencer_.number(), timeout),
                                          ChannelSink::Cause::consumer);
  }
}

std::set<QueueId> Subscriber::close() {
  for (const auto& [tag, consumer] : consumers_.by_tag())
    tell_consumer(client_, sequencer_.number(), consumer, Lifecycle::closed);
  consumers_.clear();
  replies_.close();
  return std::exchange(auto_deleted_, {});
}

}  // namespace warren::service
