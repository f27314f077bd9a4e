#include "tests/simulation/clients/publishers.h"

#include <fmt/format.h>

#include <algorithm>
#include <string>
#include <utility>

namespace warren::simulation {

void Publishers::start(std::size_t clients, std::size_t queue_count) {
  queue_count_ = queue_count;
  while (clients_.size() < clients)
    step(clients_.emplace_back());
}

void Publishers::step(Client& client) {
  constexpr std::uint64_t max_unconfirmed = 40;
  if (!client.channel.is_open() && std::exchange(client.upload, std::nullopt))
    ++world_.tally["node lost within an upload"];
  // An open channel would keep waking a reactor that is meant to be idle.
  if (is_stopped_ && client.unconfirmed == 0) return client.channel.close();
  if (client.upload ||
      (!is_stopped_ && queues_.size() == queue_count_ && client.unconfirmed < max_unconfirmed))
    publish(client);
  world_.after_us(world_.draw(3'000, 40'000), [this, &client] { step(client); });
}

void Publishers::publish(Client& client) {
  if (!client.channel.is_open()) client.channel = PublishingChannel(cluster_);
  if (!client.channel.is_ready()) return;
  if (client.upload) return continue_upload(client);
  if (!to_repeat_.empty()) publish_again(client);
  for (std::uint64_t burst = world_.draw(1, 4); burst > 0 && !client.upload; --burst)
    if (client.channel.is_open()) publish_new(client);
  // After the higher numbers, which is the order in which a queue could take them for duplicates.
  if (client.upload) return;
  for (const auto& [addressed, message] : std::exchange(client.nacked, {})) {
    if (addressed.key.publisher != client.channel.id()) continue;
    cluster_.checkers.on_repeated(addressed.key);
    publish_numbered(client, addressed, message);
  }
}

void Publishers::publish_numbered(Client& client, const Addressed& addressed,
                                  const Publication& message) {
  if (!client.channel.is_open()) return;
  client.channel.publish(message,
                         [=, &client, done = await_result(client, addressed)](auto result) {
                           done(result);
                           if (!service::is_confirmed(result))
                             client.nacked.emplace_back(addressed, message);
                         });
}

// A history is reached only through its exchange, so it gets messages of its own.
std::vector<QueueId> Publishers::draw_queues(const Client& client) {
  const bool is_for_all = world_.chance(200);
  const std::size_t only = world_.draw(0, queues_.size() - 1);
  std::vector<QueueId> drawn;
  std::size_t number = 0;
  for (const auto& [queue, group] : queues_)
    if ((is_for_all ? cluster_.checkers.kind_of(queue) != history_kind : number++ == only) &&
        client.channel.knows(queue))
      drawn.push_back(queue);
  return drawn;
}

void Publishers::publish_new(Client& client) {
  const Addressed addressed{{client.channel.id(), ++client.last_sequence}, draw_queues(client)};
  const auto& [key, queues] = addressed;
  if (queues.empty()) return;
  Publication message = make(client.channel, addressed);
  if (queues.size() == 1 && all_are(QueueKind::delays, queues) && delay_of(key.sequence) > 0) {
    cluster_.checkers.on_delayed(key, queues.front(), delay_of(key.sequence));
    message.add_header("x-delay", static_cast<std::int64_t>(delay_of(key.sequence)));
  }
  if (world_.chance(60)) {
    client.upload = Upload{key, world_.draw(1, 4)};
    message.body += fmt::format("end of {}", client.upload->parts);
    return client.channel.begin_upload(std::move(message), await_result(client, addressed));
  }
  message.body.append(world_.draw(0, 60), 'x');
  if (all_are(QueueKind::stream, queues)) {
    message.add_header("x-publisher-id", std::to_string(key.publisher));
    message.add_header("x-publisher-sequence", static_cast<std::int64_t>(key.sequence));
    if (key.sequence % 4 == 0) publish_numbered(client, addressed, message);
    return publish_numbered(client, addressed, message);
  }
  if (all_are(QueueKind::takes_once, queues) && world_.chance(300)) {
    ++world_.tally["published twice"];
    client.channel.publish(message, await_result(client, addressed));
  }
  client.channel.publish(std::move(message), await_result(client, addressed));
}

// Any channel may do this: the queue has the message already, or takes it now.
void Publishers::publish_again(Client& client) {
  if (!client.channel.knows(to_repeat_.front().queues.front())) return;
  const Addressed message = std::move(to_repeat_.front());
  to_repeat_.pop_front();
  ++world_.tally["published again"];
  cluster_.checkers.on_repeated(message.key);
  client.channel.publish(make(client.channel, message), await_result(client, message));
}

void Publishers::continue_upload(Client& client) {
  Upload& upload = *client.upload;
  if (world_.faulty && world_.chance(20)) {
    ++world_.tally["upload abandoned"];
    client.channel.close();
  } else if (upload.sent < upload.parts) {
    return client.channel.add_part(fmt::format("{}part {}:{}", upload.key.octets(), upload.sent++,
                                               std::string(world_.draw(0, 300), 'p')));
  } else {
    ++world_.tally["large published"];
    client.channel.end_upload();
  }
  client.upload.reset();
}

Publication Publishers::make(const PublishingChannel& channel, const Addressed& message) {
  const auto& [key, queues] = message;
  Publication made = Publication::of(key, {});
  for (const QueueId queue : queues) {
    const QueueKind kind = cluster_.checkers.kind_of(queue);
    if (kind == history_kind) made.exchange = history_exchange;
    if (is_ordered(kind)) made.routing_key = std::to_string(order_key_of(key.sequence));
    made.queues.push_back(channel.name_of(queue));
  }
  if (all_are(QueueKind::takes_once, queues))
    made.add_header("x-deduplication-header", key.octets());
  if (key.sequence % 2 == 1) add_native_slice(made);
  return made;
}

PublishingChannel::OnResult Publishers::await_result(Client& client, const Addressed& message) {
  ++client.unconfirmed;
  ++world_.tally["published"];
  return [this, &client, message](service::PublishResult result) {
    using enum service::PublishResult;
    --client.unconfirmed;
    if (service::is_confirmed(result)) {
      for (const QueueId queue : message.queues)
        cluster_.checkers.on_confirm(message.key, queue);
      return;
    }
    ++world_.tally[result == refused ? "publish rejected" : "publish nacked"];
    if (all_are(QueueKind::takes_once, message.queues)) to_repeat_.push_back(message);
  };
}

bool Publishers::all_are(QueueKind kind, const std::vector<QueueId>& queues) const {
  return std::ranges::all_of(
      queues, [&](QueueId queue) { return cluster_.checkers.kind_of(queue) == kind; });
}

bool Publishers::publish_timed() {
  bool has_queue = false;
  for (const auto& [queue, group] : queues_) {
    if (!keeps_until_its_time(cluster_.checkers.kind_of(queue))) continue;
    has_queue = true;
    // Only one expires, because a shorter TTL would wait behind a longer one.
    publish_timed(queue, {}, Milliseconds(world_.draw(5'000, 60'000)));
    for (int i = 0; i < 3; ++i)
      publish_timed(queue, Milliseconds(world_.draw(5'000, 60'000)), {});
  }
  return has_queue;
}

void Publishers::publish_timed(QueueId queue, Milliseconds delay, Milliseconds ttl) {
  PublishingChannel channel(cluster_);
  if (!channel.is_open()) return;
  const Key key{channel.id(), 1};
  cluster_.checkers.timed.on_published(key, queue, delay, ttl);
  Publication message = make(channel, {key, {queue}});
  message.add_header("x-delay", std::int64_t{delay.count()});
  if (ttl.count() > 0) message.properties.expiration = std::to_string(ttl.count());
  channel.publish(std::move(message));
  channel.close();
}

}  // namespace warren::simulation
