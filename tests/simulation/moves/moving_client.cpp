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
      publisher_(first_moving_publisher + number),
      key_(groups_.open(this)),
      channel_(cluster, process, reactor),
      transaction_channel_(cluster, process, reactor),
      uses_tx_commit_(world_.chance(400)) {
  if (uses_tx_commit_) transaction_channel_.select_transactions();
  for (const QueueId queue : queues_)
    consumer_groups_[queue] = process.catalog(reactor).queue(queue)->group;
  for (const QueueId queue : queues_)
    if (queue != queue_of(MovingKind::expiring)) consume(queue);
}

bool MovingClient::is_alive() const {
  const Process* process = cluster_.process(session_.node);
  return key_ != 0 && process != nullptr && process->incarnation() == session_.incarnation;
}

void MovingClient::close() {
  channel_.close();
  transaction_channel_.close();
  if (is_alive()) groups_.close(std::exchange(key_, 0), [](const Result<void>&) {});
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

Publication MovingClient::make(const Key& key, const std::vector<QueueId>& queues) const {
  Publication message = Publication::of(key, {});
  message.body.append(key.sequence % 50, 'x');
  for (const QueueId queue : queues) {
    message.queues.push_back(channel_.name_of(queue));
    if (queue == queue_of(MovingKind::ordered))
      message.routing_key = std::to_string(order_key_of(key.sequence));
    if (queue == queue_of(MovingKind::deduplicating))
      message.add_header("x-deduplication-header", key.octets());
  }
  return message;
}

PublishingChannel::OnResult MovingClient::await_result(const Key& key,
                                                       const std::vector<QueueId>& queues) {
  ++unconfirmed_;
  return [this, key, queues](service::PublishResult result) {
    --unconfirmed_;
    if (result == service::PublishResult::unknown)
      return checker_.expect_only_after_faults("a publish was not confirmed");
    if (result != service::PublishResult::accepted)
      return world_.violation(
          fmt::format("{}:{} did not find its moving queue", key.publisher, key.sequence));
    for (const QueueId queue : queues)
      checker_.on_confirmed(key, queue);
    if (queues.front() == queue_of(MovingKind::deduplicating)) repeatable_.push_back(key);
  };
}

void MovingClient::publish_to(const std::vector<QueueId>& queues) {
  const Key key = next_key();
  channel_.publish(make(key, queues), await_result(key, queues));
}

void MovingClient::publish_delayed() {
  const QueueId queue = queue_of(MovingKind::delaying);
  const Milliseconds delay(world_.draw(1000, 3000));
  const Key key = next_key(delay);
  Publication message = make(key, {queue});
  message.add_header("x-delay", std::int64_t{delay.count()});
  channel_.publish(std::move(message), await_result(key, {queue}));
}

void MovingClient::continue_upload() {
  if (upload_->parts == 0 || world_.chance(500))
    return channel_.add_part(part_of_moving(upload_->key, upload_->parts++));
  channel_.end_upload();
  upload_.reset();
}

void MovingClient::publish() {
  using enum MovingKind;
  if (transaction_ == TransactionState::open && world_.chance(200)) commit(std::nullopt);
  if (!channel_.is_ready()) return;
  if (upload_) return continue_upload();
  if (unconfirmed_ >= max_moving_unconfirmed) return;
  const QueueId first = queue_of(deduplicating), second = queue_of(priorities);
  const std::uint64_t choice = world_.draw(0, 99);
  if (choice < 10) {
    publish_delayed();
  } else if (choice < 20) {
    publish_to({first, second, queue_of(single_active)});
  } else if (choice < 27) {
    const Key key = next_key();
    upload_ = Upload{key};
    channel_.begin_upload(make(key, {first, second}), await_result(key, {first, second}));
  } else if (choice < 35 && !repeatable_.empty()) {
    const Key key = repeatable_[world_.draw(0, repeatable_.size() - 1)];
    channel_.publish(make(key, {first}), await_result(key, {first}));
  } else if (choice < 39) {
    get(second);
  } else if (choice < (transaction_ == TransactionState::open ? 85 : 50)) {
    std::vector queues{first, second, queue_of(counting)};
    std::swap(queues.front(), queues[world_.draw(0, 2)]);
    queues.resize(world_.chance(300) ? 2 : 1);
    publish_in_transaction(queues, world_.chance(200));
  } else {
    constexpr std::array kinds{deduplicating, priorities, single_active,
                               counting,      ordered,    expiring};
    publish_to({queue_of(kinds[world_.draw(0, kinds.size() - 1)])});
  }
}

void MovingClient::finish_publishing() {
  if (upload_) continue_upload();
  if (transaction_ == TransactionState::open) commit(std::nullopt);
}

void MovingClient::publish_around_move(Process& process) {
  using enum MovingKind;
  if (process.node() != session_.node || !is_alive()) return;
  const auto next = process.newest_catalog();
  if (std::exchange(announced_, next->index()) == next->index()) return;
  for (const MovingKind kind : {deduplicating, single_active, ordered, priorities, counting}) {
    const QueueId queue = queue_of(kind);
    if (!is_alive() || next->queue(queue)->group == process.catalog(key_).queue(queue)->group)
      continue;
    if (kind == priorities || kind == counting)
      transact_around_move(process, queue);
    else if (!upload_)
      batch_around_move(process, queue);
  }
}

// The turn's batch names both groups for the queue. A message to another queue comes first, so that
// the batch may begin with the new group.
void MovingClient::batch_around_move(Process& process, QueueId queue) {
  publish_to({queue_of(MovingKind::expiring)});
  publish_to({queue});
  process.reactor(key_).post([this, queue] {
    if (!channel_.is_ready() || upload_) return;
    ++world_.tally["queue moved within a publisher's turn"];
    publish_to({queue});
  });
}

// The transaction is committed after the source has sent the queue's last state, or is rolled back
// while its parts are held, or names both groups for the queue.
void MovingClient::transact_around_move(Process& process, QueueId queue) {
  if (transaction_ == TransactionState::open && commits_.back().has_upload && world_.chance(700)) {
    publish_in_transaction({queue}, false);
    return commit(std::nullopt);
  }
  const auto publish_some = [this, queue] {
    for (std::uint64_t left = world_.draw(1, 2); left > 0; --left)
      publish_in_transaction({queue}, world_.chance(300));
  };
  publish_some();
  if (transaction_ == TransactionState::open && world_.chance(200)) return roll_back();
  process.reactor(key_).post(publish_some);
}

void MovingClient::roll_back() {
  if (commits_.back().has_upload) ++world_.tally["large message rolled back during a switch"];
  commits_.back().told = service::CommitState::rolled_back;
  transaction_ = TransactionState::none;
  transaction_channel_.roll_back();
}

// Each transaction counts as a publisher of its own. Its messages have the same priority, so that
// they must keep their order.
void MovingClient::publish_in_transaction(const std::vector<QueueId>& queues, bool is_large) {
  if (!is_alive() || transaction_ == TransactionState::committing) return;
  if (std::exchange(transaction_, TransactionState::open) == TransactionState::none) {
    commits_.push_back({publisher_ + (++last_number_ << 24)});
    if (!uses_tx_commit_) transaction_channel_.begin_transaction();
  }
  Commit& open = commits_.back();
  const Key key{open.publisher, (open.messages.size() + 1) * (highest_priority + 1)};
  checker_.on_published(key, {});
  for (const QueueId queue : queues) {
    const GroupId group = cluster_.process(session_.node)->catalog(key_).queue(queue)->group;
    if (open.groups.try_emplace(queue, group).first->second != group)
      ++world_.tally["queue moved within a transaction"];
    open.messages.emplace_back(key, queue);
  }
  if (!is_large) return transaction_channel_.publish(make(key, queues));
  open.has_upload = true;
  transaction_channel_.begin_upload(make(key, queues));
  for (std::uint64_t part = 0; part < 2; ++part)
    transaction_channel_.add_part(part_of_moving(key, part));
  transaction_channel_.end_upload();
}

void MovingClient::commit(const std::optional<queue::Delivery>& acknowledged) {
  Commit& made = commits_.back();
  const auto is_switching = [this](const auto& routed) {
    const auto* move = cluster_.process(session_.node)->catalog(key_).moves().find(routed.first);
    return move != nullptr && move->is_switching();
  };
  if (made.has_upload && std::ranges::count_if(made.groups, is_switching) > 1)
    ++world_.tally["large message committed during two switches"];
  PublishingChannel::Committer add_ack;
  if (acknowledged) {
    made.keeps_ack = true;
    const queue::Settle ack{{}, acknowledged->queue, queue::SettleKind::ack, {acknowledged->held}};
    add_ack = [this, &made, ack](service::GroupCommands commands, service::OnCommit done) {
      made.keeps_ack = false;
      service::commands_of(commands, consumer_groups_.at(ack.queue)).emplace_back(ack);
      groups_.commit(std::move(commands), std::move(done));
    };
  }
  const auto done = [this, &made](const service::CommitResult& result) {
    transaction_ = TransactionState::none;
    made.told = result.state;
    if (result.state == service::CommitState::committed) return;
    checker_.expect_only_after_faults("a commit failed: " + result.reason);
    if (result.state == service::CommitState::unknown || uses_tx_commit_ || made.keeps_ack) close();
  };
  transaction_ = TransactionState::committing;
  transaction_channel_.commit(done, std::move(add_ack));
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
  for (auto at = held_.begin(); at != held_.end() && is_alive();) {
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
    if (!returns && !uses_tx_commit_ && transaction_ == TransactionState::open &&
        world_.chance(100))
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
