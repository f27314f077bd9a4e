#include "broker/service/audit/system_publisher.h"

#include <utility>

#include "broker/amqp_codec/properties.h"
#include "broker/service/message.h"
#include "broker/service/publish/content_block.h"
#include "broker/service/publish/destinations.h"
#include "broker/service/publish/message_headers.h"

namespace warren::service {

SystemPublisher::SystemPublisher(ReactorContext& context, std::string vhost, std::string exchange,
                                 std::atomic<std::uint64_t>& dropped)
    : context_(context),
      vhost_(std::move(vhost)),
      exchange_(std::move(exchange)),
      dropped_(dropped),
      retry_(context.reactor()) {}

void SystemPublisher::publish(SystemMessage message) {
  const std::lock_guard lock(mutex_);
  if (buffered_bytes_ + message.bytes() > buffer_bytes) {
    ++dropped_;
    return;
  }
  buffered_bytes_ += message.bytes();
  buffer_.push_back(std::move(message));
  if (!std::exchange(is_flushing_, true)) context_.reactor().post([this] { flush(); });
}

std::optional<SystemMessage> SystemPublisher::take() {
  const std::lock_guard lock(mutex_);
  is_flushing_ = !buffer_.empty();
  if (buffer_.empty()) return std::nullopt;
  SystemMessage message = std::move(buffer_.front());
  buffer_.pop_front();
  return message;
}

void SystemPublisher::flush() {
  constexpr Milliseconds retry_period{10};
  if (context_.alarm().empty()) bytes_in_alarm_ = 0;
  Batches batches;
  bool is_drained = false;
  for (std::size_t routed = 0; routed < window_bytes && undecided_bytes_ < window_bytes &&
                               bytes_in_alarm_ < alarm_bytes &&
                               context_.definitions().may_route();) {
    const std::optional<SystemMessage> message = take();
    is_drained = !message;
    if (!message) break;
    route(*message, batches);
    routed += message->bytes();
    buffered_bytes_ -= message->bytes();
  }
  for (auto& [group, commands] : batches)
    context_.groups().submit(group, std::move(commands));
  if (!is_drained) retry_.start(retry_period, [this] { flush(); });
}

void SystemPublisher::route(const SystemMessage& message, Batches& batches) {
  const auto properties = amqp::scan_properties(message.properties);
  if (!properties) {
    ++dropped_;
    return;
  }
  const catalog::Snapshot& catalog = context_.catalog();
  const MessageHeaders headers(*properties);
  std::vector<QueueId> queues;
  (void)catalog.route(
      vhost_, exchange_,
      {message.routing_key, &headers, {}, context_.draw(), true, context_.definitions().self()},
      queues);
  catalog::apply_subscription_filters(
      catalog, {message.properties, {}, context_.reactor().wall_ms()}, queues);
  Destinations to;
  for (const QueueId id : queues)
    if (const catalog::QueueInfo* queue = catalog.queue(id)) to.add(queue->group, id);
  if (to.groups.empty()) return;

  Message published;
  published.exchange = exchange_;
  published.routing_key = message.routing_key;
  published.raw_properties = message.properties;
  published.properties = *properties;
  published.body = Bytes(std::string(message.body));
  queue::Publish command;
  command.content = make_content(published, message.properties);
  command.persistent = properties->delivery_mode == 2;
  if (!key_) key_ = GroupKey(context_.groups(), this);
  for (const Target& target : to.groups) {
    undecided_[++last_tag_] = message.bytes();
    undecided_bytes_ += message.bytes();
    if (!context_.alarm().empty()) bytes_in_alarm_ += message.bytes();
    command.origin = {key_.value(), last_tag_};
    command.queues = target.queues;
    batches[target.group].emplace_back(command);
  }
}

void SystemPublisher::on_outcomes(std::span<const queue::CommandOutcome> outcomes) {
  using enum queue::OutcomeCode;
  for (const auto& [origin, outcome] : outcomes) {
    const auto decided = undecided_.extract(origin.tag);
    if (!decided) continue;
    undecided_bytes_ -= decided.mapped();
    if (outcome.code != ok && outcome.code != queue_gone) ++dropped_;
  }
}

}  // namespace warren::service
