#include "tests/simulation/clients/preparers.h"

#include <fmt/format.h>

#include <algorithm>
#include <memory>
#include <utility>

#include "broker/amqp_codec/properties.h"
#include "broker/queue_group/header_keys.h"
#include "tests/simulation/clients/queue_kinds.h"

namespace warren::simulation {

using queue::OutcomeCode;
using queue::PrepareStep;

namespace {

struct Octets {
  std::string body, properties;
};

// As the front end keeps it: the queue's question is made of these.
std::shared_ptr<const Octets> octets_of(const Key& key) {
  amqp::BasicProperties properties;
  properties.headers.emplace().add("x-prepared-id", key.octets());
  properties.reply_to = "no queue";
  return std::make_shared<const Octets>(Octets{key.octets(), amqp::encode_properties(properties)});
}

PrepareStep decision_of(const Key& key) {
  return key.sequence % 3 == 0 ? PrepareStep::roll_back : PrepareStep::commit;
}
bool waits_for_question(const Key& key) {
  return key.sequence % 5 == 0;
}

}  // namespace

void Preparers::add(QueueId queue, GroupId group) {
  const Place& place = places_.emplace_back(queue, group);
  for (int i = 0; i < 2; ++i) {
    Client& client = clients_.emplace_back();
    client.to = &place;
    step(client);
  }
}

void Preparers::step(Client& client) {
  Process* process = cluster_.connect(client.channel, client.node);
  if (process != nullptr && process->serving()) {
    if (!stopped_) prepare(client);
    for (const Key& key : std::exchange(undecided_, {}))
      decide(client, key);
  }
  world_.after_us(world_.draw(20'000, 300'000), [this, &client] { step(client); });
}

void Preparers::prepare(Client& client) {
  const Key key{client.channel, client.next_sequence++};
  messages_[key].to = client.to;
  cluster_.checkers.on_repeated(key);  // in order of the commits
  submit(client, key, PrepareStep::prepare);
  if (!waits_for_question(key))
    world_.after_us(world_.draw(0, 1'500'000), [this, key] { undecided_.push_back(key); });
}

void Preparers::decide(Client& client, const Key& key) {
  const PrepareStep decision = decision_of(key);
  messages_.at(key).committing |= decision == PrepareStep::commit;
  submit(client, key, decision);
  if (world_.chance(100)) submit(client, key, decision);
}

void Preparers::submit(Client& client, const Key& key, PrepareStep step) {
  const Message& message = messages_.at(key);
  const auto octets = octets_of(key);
  queue::Publish publish;
  publish.origin = {client.channel, ++client.last_tag};
  publish.content = {octets, {}, published_key, octets->properties, octets->body};
  publish.queues = {message.to->queue};
  publish.persistent = true;
  publish.preparation.id = queue_group::key_of_text(octets->body);
  publish.preparation.step = step;
  publish.preparation.timeout_ms = static_cast<std::uint32_t>(world_.draw(200, 3'000));
  publish.preparation.asks = true;
  client.asked[client.last_tag] = {key, step, message.confirmed};
  Process* process = cluster_.process(client.node);
  process->groups(client.channel)
      .submit(message.to->group, {queue::ClientCommand(std::move(publish))});
}

bool Preparers::on_outcome(std::uint64_t channel, std::uint64_t tag, queue::Outcome outcome) {
  const auto client = std::ranges::find(clients_, channel, &Client::channel);
  if (channel == 0 || client == clients_.end()) return false;
  const auto asked = client->asked.extract(tag);
  if (asked.empty())
    world_.violation("an outcome of a prepared message came twice");
  else if (outcome.code == OutcomeCode::ok)
    done(asked.mapped());
  else
    refused(asked.mapped(), outcome.code);
  return true;
}

void Preparers::done(const Asked& asked) {
  Message& message = messages_.at(asked.key);
  if (asked.step == PrepareStep::prepare) message.confirmed = true;
  if (asked.step == PrepareStep::roll_back) ++world_.tally["prepared message rolled back"];
  if (asked.step != PrepareStep::commit) return;
  ++world_.tally["prepared message committed"];
  if (std::exchange(message.committed, true)) ++world_.tally["prepared message committed twice"];
  cluster_.checkers.on_confirm(asked.key, message.to->queue);
}

// One whose publish was on its way when its decision came is asked for, should it arrive.
void Preparers::refused(const Asked& asked, OutcomeCode code) {
  const bool unknown = code == OutcomeCode::timed_out || code == OutcomeCode::session_ended;
  if (unknown && asked.step != PrepareStep::prepare) undecided_.push_back(asked.key);
  if (unknown) return;
  ++world_.tally["commit of what was not prepared"];
  if (code != OutcomeCode::not_prepared || asked.confirmed)
    world_.violation(fmt::format("queue {}: {}:{} was prepared, and what decides it is refused",
                                 messages_.at(asked.key).to->queue, asked.key.publisher,
                                 asked.key.sequence));
}

void Preparers::on_question(const Key& key) {
  ++world_.tally["prepared message asked for"];
  undecided_.push_back(key);
}

void Preparers::on_node_lost(NodeId node) {
  for (Client& client : clients_) {
    if (client.channel == 0 || client.node != node) continue;
    client.channel = 0;
    for (const auto& [tag, asked] : std::exchange(client.asked, {}))
      refused(asked, OutcomeCode::session_ended);
  }
}

void Preparers::on_delivery(const Key& key) {
  const auto message = messages_.find(key);
  if (message != messages_.end() && !message->second.committing)
    world_.violation(fmt::format("queue {}: {}:{} is delivered, and nobody has committed it",
                                 message->second.to->queue, key.publisher, key.sequence));
}

}  // namespace warren::simulation
