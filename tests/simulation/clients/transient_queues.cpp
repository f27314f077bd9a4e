#include "tests/simulation/clients/transient_queues.h"

#include <fmt/format.h>
#include <chrono>
#include <utility>
#include <vector>

#include "broker/catalog/held_marks.h"

namespace warren::simulation {

namespace {

constexpr std::size_t messages_per_transient_queue = 200;

}  // namespace

// The limit is about 50 messages, so that mostly the quick publisher overflows it.
void TransientQueues::configure() {
  cluster_.config.lanes.session.held_bytes = 32u << 10;
}

void TransientQueues::start() {
  for (const int pause_ms : {10, 100, 100, 300, 300, 300}) {
    Client& client = clients_.emplace_back();
    client.pause = Milliseconds(pause_ms);
    client.uses_transactions = clients_.size() % 2 == 0;
    step(client);
  }
  step(clients_.emplace_back(Client{.pause = Milliseconds(300), .forwards = true}));
  for (const bool uses_transactions : {false, true})
    step(clients_.emplace_back(Client{.pause = Milliseconds(300),
                                      .uses_transactions = uses_transactions,
                                      .limits_queues = true}));
}

void TransientQueues::step(Client& client) {
  if (is_stopped_) return;
  world_.after(client.pause, [this, &client] { step(client); });
  note_marks();
  if (!client.channel.is_open()) {
    client.channel = PublishingChannel(cluster_);
    client.is_committing = false;
    if (!client.channel.is_open()) return;
    if (client.uses_transactions) client.channel.select_transactions();
    if (client.forwards) client.channel.confirm_only_stored();
  }
  if (client.is_committing || !client.channel.is_ready()) return;
  const std::string name = client.channel.name_of(client.queue);
  if (name.empty() || !client.channel.knows(durable_) ||
      queues_[client.queue].published == messages_per_transient_queue)
    return declare(client);
  publish(client, name);
}

void TransientQueues::declare(Client& client) {
  const std::vector<NodeId> nodes = cluster_.serving();
  if (nodes.empty() || !world_.chance(static_cast<std::uint64_t>(client.pause.count()) * 5)) return;
  Process& process = *cluster_.process(nodes[world_.draw(0, nodes.size() - 1)]);
  const SessionId host{process.node(), process.incarnation()};
  catalog::DeclareQueue command;
  command.vhost = "/";
  command.durable = !durable_;
  command.name = command.durable ? "beside-transient" : fmt::format("transient{}", ++last_name_);
  if (client.limits_queues && !command.durable)
    command.arguments = {{"x-max-length", "long", "10"},
                         {"x-overflow", "longstr", "reject-publish"}};
  command.node = host.node;
  command.incarnation = host.incarnation;
  process.definitions(0).define(command, [this, &client, host, durable = command.durable](
                                             const Result<catalog::Outcome>& outcome) {
    if (!outcome || outcome->error) return;
    (durable ? durable_ : client.queue) = outcome->queue;
    if (!durable) queues_[outcome->queue].host = host;
  });
}

void TransientQueues::publish(Client& client, const std::string& name) {
  Queue& queue = queues_[client.queue];
  const std::size_t size = ++queue.published;
  Publication message{.queues = {name}, .body = std::string(size, 't')};
  const auto on_result = [this, &client, id = client.queue, size](service::PublishResult result) {
    if (!service::is_confirmed(result)) return;
    queues_[id].confirmed.insert(size);
    if (client.forwards || (client.limits_queues && result == service::PublishResult::accepted))
      check_stored(id, size);
  };
  if (!client.uses_transactions) return client.channel.publish(std::move(message), on_result);
  message.queues.push_back(client.channel.name_of(durable_));
  client.channel.publish(std::move(message));
  if (!client.channel.is_open()) return;
  client.is_committing = true;
  client.channel.commit([&client, &queue, size](const service::CommitResult& result) {
    client.is_committing = false;
    if (result.state == service::CommitState::committed) queue.confirmed.insert(size);
  });
}

// The queue may have ended since its host has answered.
void TransientQueues::check_stored(QueueId id, std::size_t size) {
  const SessionId host = queues_[id].host;
  Process* process = cluster_.process(host.node);
  if (process == nullptr || process->incarnation() != host.incarnation) return;
  queue_group::LocalGroup* local = process->lanes().of(local_group_of(host.node)).queues().local();
  const queue::QueueRecord* record =
      local == nullptr ? nullptr : local->replica().state().machine().find(id);
  if (record == nullptr) return;
  bool is_stored = false;
  record->messages.for_each([&](const queue::Message& message) {
    is_stored |= message.size == size;
    return !is_stored;
  });
  if (!is_stored)
    world_.violation(fmt::format("transient queue {} does not yet have a confirmed message", id));
}

bool TransientQueues::note_marks() {
  bool found = false;
  for (const NodeId node : cluster_.serving())
    for (const auto* parameter : cluster_.process(node)->catalog().parameters().all())
      if (const auto mark = catalog::held_mark_of(*parameter)) {
        found = true;
        for (const QueueId id : mark->queues)
          if (!std::exchange(queues_[id].was_marked, true) && world_.chance(200))
            cluster_.crash_soon(mark->holder, world_.draw(50'000, 500'000), 300'000);
      }
  return found;
}

void TransientQueues::finish() {
  if (clients_.empty() || world_.failed()) return;
  const auto is_calm = [this] {
    return cluster_.serving().size() == cluster_.size() && !note_marks();
  };
  world_.run_until(world_.now() + std::chrono::seconds(2));
  if (!world_.run_until(is_calm, std::chrono::seconds(30)))
    return world_.violation("a node is down, or still holds messages for a transient queue");
  Process& process = *cluster_.process(cluster_.serving().front());
  for (const auto& [id, queue] : queues_)
    check(id, queue, process.catalog());
  process.definitions(0).delete_queue(durable_, false, false, [](const auto&) {});
  for (Client& client : clients_)
    client.channel.close();
}

void TransientQueues::check(QueueId id, const Queue& queue, const catalog::Snapshot& catalog) {
  const catalog::QueueInfo* info = catalog.queue(id);
  if (info == nullptr) {
    const catalog::NodeInfo* host = catalog.node(queue.host.node);
    if (host != nullptr && host->incarnation == queue.host.incarnation)
      ++world_.tally["transient queue ended with its held messages"];
    return;
  }
  if (queue.was_marked) ++world_.tally["transient queue got its held messages"];
  std::set<std::size_t> missing = queue.confirmed;
  queue_group::LocalGroup* local =
      cluster_.process(info->node)->lanes().of(info->group).queues().local();
  const queue::QueueRecord* record = local->replica().state().machine().find(id);
  if (record != nullptr)
    record->messages.for_each([&](const queue::Message& message) {
      missing.erase(message.size);
      return true;
    });
  if (!missing.empty())
    world_.violation(fmt::format("transient queue {} continues without {} confirmed messages", id,
                                 missing.size()));
  else if (record != nullptr)
    cluster_.checkers.ledgers.compare(*record, {.confirmed = queue.confirmed.size()});
}

}  // namespace warren::simulation
