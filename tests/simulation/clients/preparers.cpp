#include "tests/simulation/clients/preparers.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace warren::simulation {

using queue::PrepareStep;

namespace {

// A tenth of all decisions is sent twice, so unlimited retries would grow exponentially.
constexpr std::ptrdiff_t most_waiting_retries = 8;

const char* header_of(PrepareStep step) {
  if (step == PrepareStep::prepare) return "x-prepare-id";
  return step == PrepareStep::commit ? "x-commit-id" : "x-rollback-id";
}

PrepareStep decision_of(const Key& key) {
  return key.sequence % 3 == 0 ? PrepareStep::roll_back : PrepareStep::commit;
}
bool waits_for_question(const Key& key) {
  return key.sequence % 5 == 0;
}

}  // namespace

void Preparers::add(QueueId queue) {
  for (int i = 0; i < 2; ++i) {
    Client& client = clients_.emplace_back();
    client.queue = queue;
    step(client);
  }
}

void Preparers::step(Client& client) {
  if (!client.channel.is_open()) client.channel = PublishingChannel(cluster_);
  if (client.channel.is_ready() && client.channel.knows(client.queue)) {
    if (!stopped_) prepare(client);
    for (const Key& key : std::exchange(undecided_, {}))
      decide(client, key);
  }
  world_.after_us(world_.draw(20'000, 300'000), [this, &client] { step(client); });
}

void Preparers::prepare(Client& client) {
  const Key key{client.channel.id(), client.next_sequence++};
  messages_[key].queue = client.queue;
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
  Publication publication = Publication::of(key, {client.channel.name_of(message.queue)});
  // A queue would store a decision with a body if it arrived before its message.
  if (step != PrepareStep::prepare) publication.body.clear();
  publication.add_header(header_of(step), key.octets());
  publication.add_header("x-prepare-timeout", static_cast<std::int64_t>(world_.draw(200, 3'000)));
  publication.properties.reply_to = "no queue";
  const Asked asked{key, step, message.confirmed};
  client.channel.publish(std::move(publication), [this, asked](service::PublishResult result) {
    if (service::is_confirmed(result)) return done(asked);
    refused(asked, result);
  });
}

void Preparers::done(const Asked& asked) {
  Message& message = messages_.at(asked.key);
  if (asked.step == PrepareStep::prepare) message.confirmed = true;
  if (asked.step == PrepareStep::roll_back) ++world_.tally["prepared message rolled back"];
  if (asked.step != PrepareStep::commit) return;
  ++world_.tally["prepared message committed"];
  if (std::exchange(message.committed, true)) ++world_.tally["prepared message committed twice"];
  cluster_.checkers.on_confirm(asked.key, message.queue);
}

// One whose publish was on its way when its decision came is asked for, should it arrive.
void Preparers::refused(const Asked& asked, service::PublishResult result) {
  const bool unknown = result == service::PublishResult::unknown;
  if (unknown && asked.step != PrepareStep::prepare &&
      std::ranges::count(undecided_, asked.key) < most_waiting_retries)
    undecided_.push_back(asked.key);
  if (unknown) return;
  ++world_.tally["commit of what was not prepared"];
  if (asked.step != PrepareStep::commit || asked.confirmed)
    world_.violation(fmt::format("queue {}: {}:{} was prepared, and what decides it is refused",
                                 messages_.at(asked.key).queue, asked.key.publisher,
                                 asked.key.sequence));
}

void Preparers::on_question(const Key& key) {
  ++world_.tally["prepared message asked for"];
  undecided_.push_back(key);
}

void Preparers::on_delivery(const Key& key) {
  const auto message = messages_.find(key);
  if (message != messages_.end() && !message->second.committing)
    world_.violation(fmt::format("queue {}: {}:{} is delivered, and nobody has committed it",
                                 message->second.queue, key.publisher, key.sequence));
}

}  // namespace warren::simulation
