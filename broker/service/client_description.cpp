#include "broker/service/client_description.h"

#include <algorithm>
#include <string>
#include <utility>

#include "broker/base/utf8.h"
#include "broker/service/channel.h"
#include "broker/service/client.h"
#include "broker/service/consume/pull/pulling_groups.h"
#include "broker/service/stats/held_messages.h"

namespace warren::service {

namespace {

std::optional<std::uint64_t> room_of(const Consumer& consumer, const Subscriber& subscriber,
                                     std::uint64_t held) {
  if (consumer.credit) return consumer.credit->credit();
  std::optional<std::uint64_t> room;
  const auto apply = [&room](std::uint64_t limit, std::uint64_t used) {
    if (limit > 0) room = std::min(room.value_or(limit), limit - std::min(limit, used));
  };
  if (!consumer.no_ack) apply(consumer.prefetch, held);
  if (consumer.counts()) apply(subscriber.shared_prefetch(), subscriber.unacknowledged());
  return room;
}

// Deliveries that wait for the socket or for the protocol's own window leave a consumer no room.
void add_activities(std::vector<ConsumerDescription>& consumers, const Channel& channel,
                    const runtime::Scheduler& clock) {
  const Subscriber& subscriber = channel.subscriber();
  const BootTime now = clock.now();
  const metrics::Period period = metrics::period_at(clock.wall_ms());
  const HeldByConsumer all_held = held_messages(channel);
  for (ConsumerDescription& description : consumers) {
    const Consumer& consumer = *subscriber.consumers().find(description.row.number);
    inspect::ConsumerActivity& row = description.activity;
    row.channel = description.row.channel;
    row.number = consumer.number;
    if (const auto held = all_held.find({consumer.queue, consumer.number});
        held != all_held.end()) {
      row.unacknowledged = held->second.count;
      row.held_ms =
          static_cast<std::uint64_t>((now - held->second.oldest_delivery) / Milliseconds(1));
    }
    row.deliveries = consumer.activity.deliveries.before(period);
    row.acks = consumer.activity.acks.before(period);
    row.room =
        subscriber.withheld().empty() ? room_of(consumer, subscriber, row.unacknowledged) : 0;
  }
}

// Deliveries that wait for the socket have not reached the consumer.
void add_positions(std::vector<ConsumerDescription>& consumers, const Subscriber& subscriber,
                   const PullingGroups& groups) {
  for (ConsumerDescription& description : consumers) {
    const ConsumerNumber number = description.row.number;
    description.position = groups.position_of(number);
    if (!description.position) continue;
    const Fifo<queue::Delivery>& withheld = subscriber.withheld();
    const auto first = std::ranges::find(withheld, number, &queue::Delivery::consumer);
    if (first != withheld.end())
      description.position->next = first->offset.value_or(Ordinal()).value;
  }
}

std::vector<ConsumerDescription> describe_consumers(const catalog::Snapshot& catalog,
                                                    const Subscriber& subscriber,
                                                    const inspect::Channel& channel,
                                                    bool ack_timeouts) {
  std::vector<ConsumerDescription> consumers;
  for (const auto& [tag, consumer] : subscriber.consumers().by_tag()) {
    inspect::Consumer row;
    row.vhost = channel.vhost;
    if (const catalog::QueueInfo* queue = catalog.queue(consumer.queue)) row.queue = queue->name;
    row.tag = tag;
    row.user = channel.user;
    row.channel = channel.name();
    row.connection = channel.connection;
    row.number = consumer.number;
    row.ack_required = !consumer.no_ack;
    row.exclusive = consumer.exclusive;
    row.prefetch_count = consumer.prefetch;
    if (ack_timeouts)
      row.more.timeout_ms = static_cast<std::uint64_t>(
          subscriber.ack_timeout(consumer.queue, consumer.number).count());
    consumers.push_back({std::move(row), consumer.arguments});
    consumers.back().queue = consumer.queue;
  }
  return consumers;
}

}  // namespace

ChannelDescription describe_channel(const Client& client, const Channel& channel,
                                    ChannelNumber number, const ListingRequest& request) {
  const Subscriber& subscriber = channel.subscriber();
  ChannelDescription description;
  inspect::Channel& row = description.row;
  row.connection = client.name();
  row.number = number.value;
  row.user = client.login().user().name;
  row.vhost = client.login().vhost();
  row.transactional = channel.is_transactional();
  row.messages_unacknowledged = subscriber.unacknowledged();
  row.messages_uncommitted = channel.transactor().published();
  row.acks_uncommitted = channel.transactor().settled().size();
  row.prefetch_count = subscriber.prefetch();
  row.global_prefetch_count = subscriber.shared_prefetch();
  row.more.flow = channel.stats().flow().read(request.flow);
  description.held_publishes = channel.publisher().waiting();
  description.consumers =
      describe_consumers(client.context().catalog(), subscriber, row, request.ack_timeouts);
  if (const PullingGroups* groups = client.context().pulling_groups())
    add_positions(description.consumers, subscriber, *groups);
  if (request.activities)
    add_activities(description.consumers, channel, client.context().reactor());
  row.consumer_count = description.consumers.size();
  return description;
}

bool uses_logs(const Client& client) {
  if (client.login().protocol() == metrics::Protocol::stream) return true;
  for (const Channel* channel : client.channels())
    for (const auto& [tag, consumer] : channel->subscriber().consumers().by_tag())
      if (consumer.stream) return true;
  return false;
}

std::string client_name(const ClientDescription& client) {
  constexpr std::size_t max_name_bytes = 255;
  std::string_view name = client.properties.as_string("connection_name").value_or("");
  if (name.empty()) name = client.container_id;
  if (name.empty()) name = client.properties.as_string("client_id").value_or("");
  return std::string(utf8_prefix(name, max_name_bytes));
}

}  // namespace warren::service
