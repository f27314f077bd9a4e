#include "tests/simulation/clients/transactors.h"

#include <fmt/format.h>

#include <algorithm>
#include <iterator>
#include <string>
#include <utility>

#include "tests/simulation/clients/queue_kinds.h"

namespace warren::simulation {

using service::Transaction;

namespace {

constexpr std::uint64_t of_a_part = 0;  // the tag: nobody waits for its outcome

}  // namespace

void Transactors::add(QueueId queue, const std::map<QueueId, GroupId>& targets) {
  Client& client = clients_.emplace_back();
  client.queue = queue;
  client.targets = &targets;
  step(client);
}

Transactors::Client* Transactors::client_of(std::uint64_t channel) {
  const auto client = std::ranges::find(clients_, channel, &Client::channel);
  return channel == 0 || client == clients_.end() ? nullptr : &*client;
}

void Transactors::step(Client& client) {
  const bool idle = client.transaction.phase == Transaction::Phase::open;
  if (resting_ && client.channel != 0 && idle) close(client);
  Process* process = resting_ ? nullptr : cluster_.connect(client.channel, client.node);
  if (process != nullptr && process->serving()) {
    if (!client.asked)
      consume(client, *process);
    else if (idle && !draining_ && world_.chance(20))
      close(client);
    else if (idle)
      commit(client);
  }
  world_.after_us(world_.draw(10'000, 120'000), [this, &client] { step(client); });
}

void Transactors::consume(Client& client, Process& process) {
  queue::Consumer wanted;
  wanted.queue = client.queue;
  wanted.channel = client.channel;
  wanted.prefetch = static_cast<std::uint32_t>(world_.draw(1, 10));
  client.asked = true;
  process.groups(client.channel)
      .ask(client.targets->at(client.queue), queue_group::Consume{wanted},
           [this, channel = client.channel](const Result<ConsumerNumber>& result) {
             if (Client* c = client_of(channel); c != nullptr && !result) c->asked = false;
           });
}

// --- One transaction.

void Transactors::publish(Client& client, const catalog::Snapshot& catalog) {
  const Key key{client.channel, client.next_sequence++};
  Transaction::Published one;
  const Bytes body(key.octets() + std::string(world_.draw(0, 600), 't'));
  one.command.content.owner = body.owner();
  one.command.content.body = body.view();
  one.command.content.routing_key = published_key;
  one.command.content.properties = properties_of(key.sequence);
  one.command.persistent = true;
  one.command.priority = priority_of(key.sequence);
  const std::size_t only = world_.draw(0, client.targets->size() - 1);
  const bool fanout = world_.chance(200);
  std::size_t number = 0;
  for (const auto& [queue, group] : *client.targets) {
    const bool wanted = number++ == only || fanout;
    if (!wanted || catalog.queue(queue) == nullptr) continue;
    client.published.emplace_back(key, queue);
    auto target = std::ranges::find(one.to.groups, group, &service::Target::group);
    if (target == one.to.groups.end()) target = one.to.groups.insert(target, {group, {}});
    target->queues.push_back(queue);
  }
  if (!one.to.groups.empty() && world_.chance(200)) send_ahead(client, key, one);
  client.transaction.add(std::move(one));
}

// In two parts, as Workload reads large bodies. One alone would come with its message.
void Transactors::send_ahead(Client& client, const Key& key, Transaction::Published& one) {
  constexpr int parts = 2;
  const Bytes end(fmt::format("{}end of {}", key.octets(), parts));
  one.command.content.owner = end.owner();
  one.command.content.body = end.view();
  one.command.upload = queue::upload_of(client.channel, static_cast<std::uint32_t>(key.sequence));
  Process* process = cluster_.process(client.node);
  for (int number = 0; number < parts; ++number) {
    const Bytes octets(
        fmt::format("{}part {}:{}", key.octets(), number, std::string(world_.draw(0, 300), 'p')));
    one.command.upload_octets += octets.size();
    const queue::Part part{{client.channel, of_a_part},
                           one.command.upload,
                           {octets.owner(), {}, {}, {}, octets.view()}};
    for (const service::Target& target : one.to.groups)
      process->groups(client.channel).submit(target.group, {queue::ClientCommand(part)});
  }
}

void Transactors::settle(Client& client) {
  const std::size_t count = draining_ ? client.held.size() : world_.draw(0, client.held.size());
  const auto end = client.held.begin() + static_cast<std::ptrdiff_t>(count);
  client.settled.assign(client.held.begin(), end);
  client.held.erase(client.held.begin(), end);
  for (const service::Handed& handed : client.settled)
    client.transaction.settled.push_back(
        {handed, world_.chance(850) ? queue::SettleKind::ack : queue::SettleKind::reject});
}

// Whether there is anything to commit now: what has parts on their way is committed later.
bool Transactors::fill(Client& client) {
  if (!client.transaction.published.empty()) return true;
  client.published.clear();
  for (std::uint64_t left = draining_ ? 0 : world_.draw(0, 6); left > 0; --left)
    publish(client, cluster_.process(client.node)->catalog(client.channel));
  return std::ranges::none_of(client.transaction.published, [](const auto& one) {
    return static_cast<bool>(one.command.upload);
  });
}

void Transactors::commit(Client& client) {
  if (!fill(client)) return;
  settle(client);
  if (!draining_ && world_.chance(100)) {
    ++world_.tally["transaction rolled back"];
    for (auto& [group, list] : client.transaction.take_back({client.channel, of_a_part}))
      cluster_.process(client.node)->groups(client.channel).submit(group, std::move(list));
    client.transaction = Transaction();
    client.held.insert(client.held.begin(), client.settled.begin(), client.settled.end());
    return;
  }
  if (client.published.empty() && client.settled.empty()) return;
  if (client.transaction.has_stale_settle()) return close(client);
  TransactionChecker::Content content;
  for (const auto& [key, queue] : client.published)
    content.published[client.targets->at(queue)].insert(key);
  for (const service::Handed& handed : client.settled)
    content.settled.emplace_back(handed.group, handed.queue, handed.held.message);
  cluster_.checkers.transactions.on_commit(++last_commit_, std::move(content));
  client.transaction.begin(last_commit_);
  submit(client, client.transaction.take_publishes({client.channel, last_commit_}));
}

void Transactors::submit(Client& client, service::GroupCommands commands) {
  Process* process = cluster_.process(client.node);
  for (auto& [group, list] : commands)
    process->groups(client.channel).submit_whole(group, std::move(list));
  decide(client, true);
}

void Transactors::commit_settles(Client& client) {
  const auto done = [this, channel = client.channel](const service::CommitResult& result) {
    if (result.state == service::CommitState::unknown) ++world_.tally["settles in doubt"];
    if (Client* c = client_of(channel)) decide(*c, result.state == service::CommitState::committed);
  };
  service::Groups& groups = cluster_.process(client.node)->groups(client.channel);
  for (const auto& of_group : client.transaction.take_settles_by_group())
    groups.commit({of_group}, done);
  decide(client, true);
}

void Transactors::decide(Client& client, bool accepted) {
  Transaction& transaction = client.transaction;
  switch (transaction.decide(accepted)) {
    case Transaction::Next::wait:
      return;
    case Transaction::Next::settle:
      return commit_settles(client);
    case Transaction::Next::end:
      break;
  }
  const Transaction ended = std::exchange(transaction, Transaction());
  if (!ended.refused) {
    cluster_.checkers.transactions.on_committed(ended.wait);
    return committed(client);
  }
  ++world_.tally["transaction refused"];
  close(client);
}

void Transactors::committed(Client& client) {
  ++world_.tally["transaction committed"];
  for (const auto& [key, queue] : client.published)
    cluster_.checkers.on_confirm(key, queue);
  for (const service::Handed& handed : client.settled)
    cluster_.checkers.on_acked(handed.group, handed.queue, handed.held.message);
}

// --- What happens to them.

bool Transactors::on_outcome(std::uint64_t channel, std::uint64_t tag, queue::Outcome outcome) {
  Client* client = client_of(channel);
  if (client == nullptr) return false;
  const bool accepted =
      outcome.code == queue::OutcomeCode::ok || outcome.code == queue::OutcomeCode::queue_gone;
  if (!accepted) cluster_.checkers.transactions.on_refused(tag);
  if (client->transaction.wait != tag || client->transaction.undecided == 0)
    world_.violation("an outcome of a transaction that is over");
  else
    decide(*client, accepted);
  return true;
}

bool Transactors::on_delivery(std::uint64_t channel, GroupId group,
                              const queue::Delivery& delivery) {
  Client* client = client_of(channel);
  if (client == nullptr) return false;
  client->held.push_back(
      {DeliveryTag(), group, delivery.queue, delivery.held, delivery.consumer, world_.now()});
  return true;
}

bool Transactors::on_consumer_cancelled(std::uint64_t channel) {
  Client* client = client_of(channel);
  if (client != nullptr) client->asked = false;
  return client != nullptr;
}

bool Transactors::on_refused(std::uint64_t channel, std::span<const queue::Held> held) {
  Client* client = client_of(channel);
  if (client == nullptr) return false;
  for (service::Handed& handed : client->held)
    handed.refused |= std::ranges::find(held, handed.held) != held.end();
  return true;
}

void Transactors::close(Client& client) {
  cluster_.process(client.node)->close(client.channel);
  forget(client);
}

void Transactors::forget(Client& client) {
  client.channel = 0;
  client.asked = false;
  client.held.clear();
  client.transaction = Transaction();
}

void Transactors::on_node_lost(NodeId node) {
  for (Client& client : clients_) {
    if (client.channel == 0 || client.node != node) continue;
    const Transaction::Phase phase = client.transaction.phase;
    if (phase == Transaction::Phase::publishing) ++world_.tally["node lost before the settles"];
    if (phase == Transaction::Phase::settling) ++world_.tally["node lost within the settles"];
    forget(client);
  }
}

}  // namespace warren::simulation
