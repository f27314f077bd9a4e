#include "broker/protocols/stomp/subscriptions.h"

#include <fmt/format.h>
#include <utility>

#include "broker/amqp_codec/wire.h"
#include "broker/base/utf8.h"
#include "broker/catalog/arguments.h"
#include "broker/protocols/stomp/codec/arguments.h"

namespace warren::stomp {

namespace {

// Consumer tags have RabbitMQ's form, which clients see in message ids.
constexpr std::string_view id_tag_prefix = "T_", destination_tag_prefix = "Q_";

bool is_valid_name(std::string_view name) {
  return name.size() <= amqp::short_string_limit && is_utf8(name);
}

Checked<std::string> consumer_tag_of(const Head& head) {
  const std::optional<std::string_view> id = head.find("id"),
                                        destination = head.find("destination");
  if (!id && is_durable_subscription(head))
    return reject("Missing Header", "A durable subscription needs an 'id' header.\n");
  if (!id && !destination)
    return reject("Missing destination or id", "The frame does not name a subscription.\n");
  if (id && id->starts_with(temp_queue_prefix))
    return reject("Invalid id", "Ids that begin with /temp-queue/ are reserved.\n");
  std::string tag(id ? id_tag_prefix : destination_tag_prefix);
  tag += id ? *id : *destination;
  if (!is_valid_name(tag))
    return invalid_header(id ? "id" : "destination", "at most 253 bytes of UTF-8");
  return tag;
}

// Returns no name if the queue gets a generated one. REQUIRES: consumer_tag_of() accepts the frame.
Checked<std::optional<std::string>> queue_name_of(const Head& head,
                                                  const Destination& destination) {
  if (destination.is_queue()) return destination.key;
  if (const std::optional<std::string_view> name = head.find("x-queue-name")) {
    if (!is_valid_name(*name)) return invalid_header("x-queue-name", "at most 255 bytes of UTF-8");
    return std::string(*name);
  }
  if (is_durable_subscription(head)) return durable_queue_name(destination.key, *head.find("id"));
  return std::nullopt;
}

}  // namespace

Checked<void> Subscriptions::subscribe(const Head& head) {
  request_ = Request();
  Destination& destination = request_.destination;
  if (auto read = read_destination(head, context_.settings.default_topic_exchange, destination);
      !read)
    return read;
  const Checked<std::string> tag = consumer_tag_of(head);
  if (!tag) return std::unexpected(tag.error());
  if (deliveries_.find(*tag) != nullptr)
    return fatal("Duplicated subscription identifier",
                 fmt::format("A subscription identified by '{}' already exists.", *tag));
  request_.consumer.tag = *tag;
  if (auto read = read_options(head); !read) return read;
  if (auto read = read_selector(head); !read) return read;
  const Checked<std::optional<std::string>> queue = queue_name_of(head, destination);
  if (!queue) return std::unexpected(queue.error());
  if (!destination.is_queue() || declarer_.needs_declare(destination))
    return declarer_.declare(head, destination.kind, *queue,
                             std::bind_front(&Subscriptions::on_declared, this),
                             request_.durable_selector.value_or(""));
  consume(destination.key);
  return {};
}

Checked<void> Subscriptions::read_options(const Head& head) {
  Subscription& subscription = request_.subscription;
  if (const std::optional<std::string_view> id = head.find("id")) subscription.id.emplace(*id);
  subscription.is_topic = request_.destination.kind == Destination::Kind::topic;
  const std::string_view ack = head.find("ack").value_or("auto");
  if (ack == "client")
    subscription.ack_mode = AckMode::cumulative;
  else if (ack == "client-individual")
    subscription.ack_mode = AckMode::individual;
  else if (ack != "auto")
    return invalid_header("ack", "auto, client or client-individual");
  Checked<amqp::FieldTable> arguments = consumer_arguments(head);
  if (!arguments) return std::unexpected(arguments.error());
  request_.consumer.arguments = *std::move(arguments);
  // As in RabbitMQ, it also becomes the default of later subscriptions.
  if (const std::optional<std::string_view> text = head.find("prefetch-count")) {
    const auto count = parse_number<std::uint16_t>(*text);
    if (!count) return invalid_header("prefetch-count", "a number from 0 to 65535");
    channel_.subscriber().set_prefetch(*count);
  }
  return {};
}

Checked<void> Subscriptions::read_selector(const Head& head) {
  const std::string_view text = trimmed(head.find("selector").value_or(""));
  const bool is_named = request_.destination.is_queue() || head.find("x-queue-name");
  if (!is_named && is_durable_subscription(head)) request_.durable_selector.emplace(text);
  if (text.empty()) return {};
  Result<selector::Expression> expression = selector::Expression::parse(text);
  if (!expression) return reject("Invalid selector", expression.error().text);
  if (is_named)
    request_.consumer.arguments.add("x-filter", text);
  else
    request_.subscription.discard_unless = *std::move(expression);
  return {};
}

// Clients can share a durable subscription, and none may discard what another one wants.
Result<void> Subscriptions::compare_selector(const catalog::QueueInfo& queue) {
  const std::string wanted = request_.durable_selector.value_or("");
  const catalog::Argument* own = catalog::find_argument(queue.arguments, durable_selector_argument);
  if (own != nullptr && own->value != wanted)
    return fail(ReplyCode::precondition_failed,
                fmt::format("this durable subscription has another selector. Use another id, "
                            "delete the queue '{}', or subscribe with: {}",
                            queue.name, own->value));
  if (own == nullptr && !wanted.empty()) {
    request_.subscription.discard_unless = {};
    request_.consumer.arguments.add("x-filter", wanted);
  }
  return {};
}

void Subscriptions::on_declared(const service::DeclaredQueue& queue) {
  const Destination& destination = request_.destination;
  if (destination.is_queue()) return consume(queue.name);
  const catalog::QueueInfo* info = context_.find_queue(queue.name);
  if (info != nullptr && queue.created) request_.created = info->id;
  if (info != nullptr && request_.durable_selector)
    if (const Result<void> same = compare_selector(*info); !same) return fail_on_error(same);
  fail_on_error(channel_.topology().bind({.source = destination.exchange,
                                          .destination = queue.name,
                                          .routing_key = destination.key,
                                          .is_subscription = true},
                                         [this, name = queue.name] { consume(name); }));
}

void Subscriptions::consume(const std::string& queue) {
  service::Subscription& consumer = request_.consumer;
  consumer.queue = request_.subscription.queue = queue;
  consumer.no_ack = request_.subscription.ack_mode == AckMode::automatic;
  // Unrelated clients use the same ids, such as "sub-0", and must not share a stored offset.
  constexpr std::string_view tracking = "x-stream-automatic-offset-tracking";
  const catalog::QueueInfo* info = context_.find_queue(queue);
  if (info != nullptr && catalog::is_stream(info->arguments) &&
      !consumer.arguments.contains(tracking))
    consumer.arguments.set(tracking, false);
  fail_on_error(channel_.subscriber().subscribe(consumer, [this](const std::string& tag) {
    deliveries_.add(tag, std::move(request_.subscription));
    request_.created = {};
    if (request_.completes_frame) receipts_.complete_frame();
  }));
}

Checked<void> Subscriptions::unsubscribe(const Head& head) {
  const Checked<std::string> tag = consumer_tag_of(head);
  if (!tag) return std::unexpected(tag.error());
  const Subscription* subscription = deliveries_.find(*tag);
  if (subscription == nullptr)
    return reject("No subscription found", "This connection has no such subscription.\n");
  const auto cancelled = [this, tag = *tag, queue = subscription->queue,
                          deletes = subscription->is_topic && is_durable_subscription(head)] {
    deliveries_.remove(tag);
    if (!deletes) return receipts_.complete_frame();
    fail_on_error(channel_.topology().delete_queue(
        {queue}, [this](std::uint64_t) { receipts_.complete_frame(); }));
  };
  return checked(channel_.subscriber().cancel(*tag, cancelled));
}

std::string_view Subscriptions::temp_queue_name(std::string_view reply_to) {
  const Subscription* found = deliveries_.find(scratch_.assign(id_tag_prefix).append(reply_to));
  return found == nullptr ? std::string_view() : std::string_view(found->queue);
}

Checked<void> Subscriptions::create_temp_queue(std::string_view reply_to) {
  request_ = Request();
  request_.completes_frame = false;
  request_.subscription.id.emplace(reply_to);
  if (!is_valid_name(request_.consumer.tag.append(id_tag_prefix).append(reply_to)))
    return fatal("Invalid header", "'reply-to' must be at most 253 bytes of UTF-8.\n");
  return checked(channel_.topology().declare_queue(
      {.exclusive = true, .auto_delete = true, .wants_counts = false},
      [this](const service::DeclaredQueue& queue) { consume(queue.name); }));
}

void Subscriptions::fail_on_error(const Result<void>& result) {
  if (!result) receipts_.fail_frame(failure_of(result.error()));
}

}  // namespace warren::stomp
