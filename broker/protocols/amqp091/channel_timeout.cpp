// Consumers that hold messages for too long: RabbitMQ's consumer_timeout. The one consumer is
// cancelled, and what it held for so long goes back; a client that would not hear of that loses its
// channel.
#include <fmt/format.h>

#include <algorithm>
#include <cstdint>
#include <optional>
#include <utility>

#include "broker/catalog/arguments.h"
#include "broker/catalog/effective_policy.h"
#include "broker/protocols/amqp091/channel_inline.h"

namespace warren::amqp091 {

namespace {

constexpr std::string_view timeout_argument = "x-consumer-timeout";
constexpr std::int64_t longest_ms = 1'000'000'000'000;  // decades: added to a clock it still fits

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

}  // namespace

// By the consumer's argument, its queue's or, of a quorum queue, the configuration; 0: never.
Milliseconds Channel::ack_timeout(QueueId queue, ConsumerNumber number) const {
  if (auto found = by_number_.find(number); found != by_number_.end())
    if (auto own = found->second->arguments.as_integer(timeout_argument)) return timeout_of(*own);
  const catalog::Snapshot& catalog = *connection_.catalog();
  const catalog::QueueInfo* info = catalog.queue(queue);
  if (info == nullptr) return Milliseconds(0);
  if (auto given = catalog::integer_argument(
          catalog::effective_arguments(*info, *catalog.policies()), timeout_argument))
    return timeout_of(*given);
  if (catalog::queue_type_of(info->arguments) != "quorum") return Milliseconds(0);
  return connection_.hub().settings.consumer_timeout;
}

void Channel::check_acks(BootTime now) {
  // Neighbours are mostly of one consumer, and to look a policy up for each would take long.
  std::optional<std::pair<QueueId, ConsumerNumber>> last;
  Milliseconds of_last{0};
  const auto timeout_for = [&](const Handed& handed) {
    if (handed.patience > Milliseconds(0)) return handed.patience;
    const std::pair asked(handed.queue, handed.consumer);
    if (last != asked) of_last = ack_timeout(handed.queue, handed.consumer);
    last = asked;
    return of_last;
  };
  while (state_ == State::open) {
    const auto late = unacked_.overdue(now, timeout_for);
    if (!late) return;
    const Milliseconds timeout = timeout_for(*late);
    const bool is_cancelled = late->patience > Milliseconds(0);
    const bool costs_channel = !is_cancelled && (!connection_.peer_can().consumer_cancel_notify ||
                                                 !by_number_.contains(late->consumer));
    if (!is_cancelled && !costs_channel)
      connection_.hub().groups.ask(late->group, queue_group::Cancel{late->consumer},
                                   [](const auto&) {});
    unacked_.give_up(late->consumer, now, timeout, [this](const Handed& handed) {
      if (handed.counts()) windows_.settled(handed.consumer);
      if (!handed.refused && !handed.offset)
        settle_one(handed.group, handed.queue, queue::SettleKind::requeue_nack, handed.held);
    });
    if (costs_channel) return raise(timed_out(number_, timeout), {});
    if (!is_cancelled) on_consumer_cancelled(late->consumer);
  }
}

}  // namespace warren::amqp091
