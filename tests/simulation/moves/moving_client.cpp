#include "tests/simulation/moves/moving_client.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "tests/simulation/checkers/content_checker.h"
#include "tests/simulation/clients/queue_kinds.h"

namespace warren::simulation {

namespace {

// Above the publishers of all other clients.
constexpr std::uint64_t first_moving_publisher = std::uint64_t{1} << 61;
constexpr std::size_t max_moving_unconfirmed = 30;

// It begins with the key, because the leader joins a single part with the rest of the body.
std::string part_of_moving(const Key& key, std::uint64_t part) {
  return fmt::format("{}part {};", key.octets(), part);
}

}  // namespace

MovingClient::MovingClient(Cluster& cluster, MoveChecker& checker, const MovingQueueIds& queues,
                           Process& process, std::uint64_t reactor, std::uint64_t number)
    : cluster_(cluster),
      world_(cluster.world),
      checker_(checker),
      queues_(queues),
      session_{process.node(), process.incarnation()},
      groups_(process.groups(reactor)),
      definitions_(process.definitions(reactor)),
      publisher_(first_moving_publisher + number),
      key_(groups_.open(this)) {
  look_up();
  consumer_groups_ = routes_;
  for (const QueueId queue : queues_)
    if (queue != queue_of(MovingKind::expiring)) consume(queue);
}

bool MovingClient::is_alive() const {
  const Process* process = cluster_.process(session_.node);
  return key_ != 0 && process != nullptr && process->incarnation() == session_.incarnation;
}

void MovingClient::close() {
  if (is_alive()) groups_.close(std::exchange(key_, 0), [](const Result<void>&) {});
}

void MovingClient::look_up() {
  for (const QueueId queue : queues_)
    routes_[queue] = definitions_.catalog()->queue(queue)->group;
}

void MovingClient::consume(QueueId queue) {
  queue::Consumer wanted;
  wanted.queue = queue;
  wanted.channel = key_;
  wanted.prefetch = 3;
  groups_.ask(consumer_groups_.at(queue), queue_group::Consume{wanted},
              [this](const Result<ConsumerNumber>& number) {
                if (number) return;
                checker_.expect_only_after_faults("a consume failed: " + number.error().text);
                close();
              });
}

void MovingClient::get(QueueId queue) {
  groups_.ask(consumer_groups_.at(queue), queue_group::Get{{{key_, 0}, queue}},
              [this](Result<queue::GetReply> reply) {
                if (!reply)
                  checker_.expect_only_after_faults("a get failed: " + reply.error().text);
                if (reply && reply->delivery && is_alive()) take(*std::move(reply->delivery));
              });
}

// --- Publishing.

Key MovingClient::next_key(Milliseconds delay) {
  const Key key{publisher_, ++last_number_};
  checker_.on_published(key, delay);
  return key;
}

queue::Publish MovingClient::make_publish(const Publication& message) {
  using namespace std::string_view_literals;
  const Key& key = message.key;
  const Bytes body(key.octets() + std::string(key.sequence % 50, 'x'));
  queue::Publish publish;
  publish.content = {body.owner(),
                     {},
                     "0123456"sv.substr(order_key_of(key.sequence), 1),
                     properties_of(0),
                     body.view()};
  publish.queues.assign(message.queues.begin(), message.queues.end());
  publish.priority = priority_of(key.sequence);
  publish.duplicate = {key.publisher, key.sequence};
  return publish;
}

void MovingClient::send(const Publication& message, queue::Publish publish) {
  publish.origin = {key_, ++last_number_};
  published_[last_number_] = message;
  groups_.submit(message.group, {queue::ClientCommand(std::move(publish))});
}

void MovingClient::publish_to(const std::vector<QueueId>& queues) {
  const Key key = next_key();
  std::map<GroupId, std::vector<QueueId>> targets;
  for (const QueueId queue : queues)
    targets[routes_.at(queue)].push_back(queue);
  for (const auto& [group, of_group] : targets)
    send({key, group, of_group}, make_publish({key, group, of_group}));
}

void MovingClient::publish_delayed() {
  const QueueId queue = queue_of(MovingKind::delaying);
  const Milliseconds delay(world_.draw(1000, 3000));
  const Publication message{next_key(delay), routes_.at(queue), {queue}};
  queue::Publish publish = make_publish(message);
  publish.delay_ms = static_cast<std::uint64_t>(delay.count());
  send(message, std::move(publish));
}

void MovingClient::continue_upload() {
  const Publication& message = upload_->message;
  const auto id = queue::upload_of(key_, static_cast<std::uint32_t>(message.key.sequence));
  if (upload_->parts == 0 || world_.chance(500)) {
    const Bytes bytes(part_of_moving(message.key, upload_->parts++));
    upload_->bytes += bytes.size();
    queue::Part part{{key_, 0}, id, {bytes.owner(), {}, {}, {}, bytes.view()}};
    part.queues.assign(message.queues.begin(), message.queues.end());
    return groups_.submit(message.group, {queue::ClientCommand(std::move(part))});
  }
  queue::Publish publish = make_publish(message);
  publish.upload = id;
  publish.upload_octets = upload_->bytes;
  send(message, std::move(publish));
  upload_.reset();
}

void MovingClient::publish() {
  using enum MovingKind;
  if (upload_) return continue_upload();
  if (is_committing_ || published_.size() >= max_moving_unconfirmed) return;
  if (world_.chance(30) && definitions_.may_route()) look_up();
  const QueueId first = queue_of(deduplicating), second = queue_of(priorities);
  const std::uint64_t choice = world_.draw(0, 99);
  if (choice < 10) {
    publish_delayed();
  } else if (choice < 25) {
    publish_to({first, second, queue_of(single_active)});
  } else if (choice < 32) {
    upload_ = Upload{{next_key(), routes_.at(first), {first}}};
    if (routes_.at(second) == routes_.at(first)) upload_->message.queues.push_back(second);
  } else if (choice < 40 && !repeatable_.empty()) {
    const Key key = repeatable_[world_.draw(0, repeatable_.size() - 1)];
    send({key, routes_.at(first), {first}}, make_publish({key, routes_.at(first), {first}}));
  } else if (choice < 44) {
    get(second);
  } else if (choice < 50 && published_.empty()) {
    commit(std::nullopt);
  } else {
    constexpr std::array kinds{deduplicating, priorities, single_active,
                               counting,      ordered,    expiring};
    publish_to({queue_of(kinds[world_.draw(0, kinds.size() - 1)])});
  }
}

void MovingClient::on_outcomes(std::span<const queue::CommandOutcome> outcomes) {
  using enum queue::OutcomeCode;
  for (const auto& [origin, outcome] : outcomes) {
    const auto answered = published_.extract(origin.tag);
    if (!answered) continue;
    const Publication& message = answered.mapped();
    if (outcome.code == rejected || outcome.code == queue_gone)
      world_.violation(fmt::format("{}:{} did not find its moving queue", message.key.publisher,
                                   message.key.sequence));
    if (outcome.code != ok) {
      checker_.expect_only_after_faults("a publish was not confirmed");
      continue;
    }
    for (const QueueId queue : message.queues)
      checker_.on_confirmed(message.key, queue);
    if (message.queues.front() == queue_of(MovingKind::deduplicating))
      repeatable_.push_back(message.key);
  }
}

// A commit is not ordered with the channel's publishes, so it has a publisher of its own.
void MovingClient::commit(std::optional<queue::Delivery> acknowledged) {
  const Key key{publisher_ + (++last_number_ << 24), 1};
  checker_.on_published(key, {});
  Commit& made = commits_.emplace_back(
      Commit{key, {queue_of(MovingKind::priorities), queue_of(MovingKind::counting)}});
  service::GroupCommands commands;
  for (const QueueId queue : made.queues)
    service::commands_of(commands, routes_.at(queue))
        .emplace_back(make_publish({key, routes_.at(queue), {queue}}));
  if (acknowledged) {
    const QueueId queue = acknowledged->queue;
    service::commands_of(commands, consumer_groups_.at(queue))
        .emplace_back(queue::Settle{{}, queue, queue::SettleKind::ack, {acknowledged->held}});
  }
  is_committing_ = true;
  groups_.commit(std::move(commands), [this, &made](const service::CommitResult& result) {
    is_committing_ = false;
    made.told = result.state;
    if (result.state == service::CommitState::committed) return;
    checker_.expect_only_after_faults("a commit failed: " + result.reason);
    if (result.state == service::CommitState::unknown) close();
  });
}

// --- Consuming.

void MovingClient::on_deliveries(std::vector<queue::Delivery> deliveries) {
  for (queue::Delivery& delivery : deliveries) {
    groups_.grant(consumer_groups_.at(delivery.queue), queue_group::Taken{delivery.consumer, 1});
    take(std::move(delivery));
  }
  // A consumer that was between two groups when its node was declared dead is not cancelled. This
  // client has stopped by then, so it must give the messages back.
  if (key_ != 0 && !is_alive()) groups_.close(std::exchange(key_, 0), [](const Result<void>&) {});
}

void MovingClient::take(queue::Delivery delivery) {
  checker_.on_delivery(publisher_, delivery);
  held_[++last_number_] = {std::move(delivery)};
}

void MovingClient::fetch(std::uint64_t number, Holding& holding) {
  const queue::Delivery& delivery = holding.delivery;
  holding.is_fetching = true;
  const auto fetched = [this, number](const Result<std::optional<Bytes>>& part) {
    const auto found = held_.find(number);
    if (found == held_.end() || !is_alive()) return;
    Holding& current = found->second;
    current.is_fetching = false;
    if (!part) return;
    if (!*part) {
      checker_.expect_only_after_faults("a part of a held message is gone");
      return close();
    }
    const Key key = Key::parse(current.delivery.content.body);
    if ((*part)->view() != part_of_moving(key, current.parts_read++))
      world_.violation(fmt::format("{}:{} has a wrong part", key.publisher, key.sequence));
  };
  groups_.ask(delivery.group ? delivery.group : consumer_groups_.at(delivery.queue),
              queue_group::FetchPart{delivery.parts[holding.parts_read].at}, fetched);
}

void MovingClient::settle(bool is_draining) {
  for (auto at = held_.begin(); at != held_.end();) {
    auto& [number, holding] = *at;
    const queue::Delivery& delivery = holding.delivery;
    const bool is_large = !delivery.parts.empty();
    if (holding.is_fetching || !world_.chance(is_draining ? 800 : is_large ? 80 : 250)) {
      ++at;
      continue;
    }
    if (holding.parts_read < delivery.parts.size() && !holding.is_refused) {
      fetch(number, holding);
      ++at;
      continue;
    }
    const bool returns = delivery.queue == queue_of(MovingKind::counting) && !is_draining &&
                         delivery.delivery_count < 3 && world_.chance(400);
    const auto kind = returns ? queue::SettleKind::requeue_reject : queue::SettleKind::ack;
    if (returns) checker_.on_returned(Key::parse(delivery.content.body), delivery.queue);
    if (!returns && !is_draining && !is_committing_ && world_.chance(50))
      commit(delivery);
    else if (!holding.is_refused)
      groups_.submit(
          consumer_groups_.at(delivery.queue),
          {queue::Settle{{key_, 0}, delivery.queue, kind, {delivery.held}, annotations_for(kind)}});
    at = held_.erase(at);
  }
}

void MovingClient::on_consumer_cancelled(ConsumerNumber) {
  checker_.expect_only_after_faults("a consumer was cancelled");
  close();
}

void MovingClient::on_holdings_refused(QueueId queue, std::span<const queue::Held> held) {
  checker_.expect_only_after_faults("a held message was taken away");
  for (auto& [number, holding] : held_)
    holding.is_refused |=
        holding.delivery.queue == queue && std::ranges::count(held, holding.delivery.held) > 0;
}

}  // namespace warren::simulation
