#include "tests/simulation/log/transactions/transactional_producer.h"

#include <fmt/format.h>

#include <set>
#include <utility>

namespace warren::simulation {

void TransactionalProducer::disconnect() {
  for (auto& connection : connections_)
    if (const auto open = std::exchange(connection, {}).lock()) open->close();
  gives_up_at_.reset();
}

void TransactionalProducer::step(Process& process) {
  if (gives_up_at_ && world_.now() < *gives_up_at_) return;
  if (gives_up_at_) disconnect();
  if (misbehaves_ && world_.now() < paused_until_) return;
  if (planned_.empty()) plan_transaction();
  if (misbehaves_ && world_.chance(8)) {
    paused_until_ = world_.now() + Milliseconds(kafka_transaction_timeout_ms + 200);
    return;
  }
  if (misbehaves_ && world_.chance(10)) planned_ = {{Kind::start}};
  if (misbehaves_ && planned_.size() > 1 && world_.chance(20)) give_up();
  send(process);
}

// Some transactions have more batches in one stream than a step of an abort changes.
void TransactionalProducer::plan_transaction() {
  const bool has_offset = world_.chance(600), is_long = world_.chance(150);
  Key next{checker_.begin(id_, has_offset), 0};
  std::set<std::size_t> added;
  for (std::uint64_t left = is_long ? 6 : world_.draw(1, 3); left > 0; --left) {
    const std::size_t stream =
        is_long && !added.empty() ? *added.begin() : world_.draw(0, IsolationChecker::streams - 1);
    if (added.insert(stream).second && !has_epoch_per_transaction_)
      planned_.push_back({Kind::add_partition, next, stream});
    const auto records = static_cast<std::uint32_t>(world_.draw(1, 3));
    planned_.push_back({Kind::produce, next, stream, records});
    next.sequence += records;
  }
  if (has_offset && !has_epoch_per_transaction_) planned_.push_back({Kind::add_group, next});
  if (has_offset) planned_.push_back({Kind::commit_offset, next, id_});
  planned_.push_back({misbehaves_ && world_.chance(250) ? Kind::abort : Kind::commit, next});
}

// Only a new epoch keeps a late batch out of the next transaction.
void TransactionalProducer::give_up() {
  planned_ = {{has_epoch_per_transaction_ ? Kind::abort : Kind::resume}};
}

void TransactionalProducer::send(Process& process) {
  ProducerRequest request = planned_.front();
  request.sequence = sequences_[request.stream];
  request.id = id_;
  request.producer = producer_;
  request.has_epoch_per_transaction = has_epoch_per_transaction_;
  const Kind kind = request.kind;
  if (kind == Kind::start) earlier_instance_ = checker_.last_instance();
  if (kind == Kind::commit) checker_.on_commit_sent(request.first.publisher, instance_);

  auto& connection = connections_[kind == Kind::produce || kind == Kind::commit_offset ? 1 : 0];
  if (!connection.expired() && connection.lock()->must_close()) disconnect();
  if (connection.expired()) connection = ProducerConnection::open(world_, process);
  // These two look like new requests, so only the end of their connection makes them harmless.
  const bool needs_close =
      kind == Kind::start || (kind == Kind::commit_offset && !has_epoch_per_transaction_);
  if (misbehaves_ && !needs_close && world_.chance(planned_.size() == 1 ? 300 : 80))
    return delay(std::exchange(connection, {}), request);

  const bool is_impatient = misbehaves_ && world_.chance(100);
  gives_up_at_ = world_.now() + Milliseconds(is_impatient ? 0 : misbehaves_ ? 400 : 4'000);
  connection.lock()->send(request, [this, request](const kafka::TransactionOutcome& outcome) {
    world_.note(fmt::format("producer {} in epoch {}: request {} of transaction {} has error {}",
                            id_, producer_.epoch, std::to_underlying(request.kind),
                            request.first.publisher, std::to_underlying(outcome.error)));
    gives_up_at_.reset();
    if (outcome.error != kafka::ErrorCode::none) return on_error(request.kind, outcome.error);
    on_success(request, outcome);
  });
}

// The network holds the request, and the node learns much later that its client has gone.
void TransactionalProducer::delay(const std::weak_ptr<ProducerConnection>& connection,
                                  const ProducerRequest& request) {
  const auto count = [this, kind = request.kind](const kafka::TransactionOutcome& outcome) {
    using enum kafka::ErrorCode;
    const bool is_fenced =
        outcome.error == producer_fenced || outcome.error == invalid_producer_epoch;
    if (kind == Kind::produce && (is_fenced || outcome.error == invalid_txn_state))
      ++world_.tally["late transactional batch refused"];
    if (kind != Kind::commit && kind != Kind::abort) return;
    if (is_fenced) ++world_.tally["late EndTxn has an old epoch"];
    if (outcome.error == coordinator_load_in_progress)
      ++world_.tally["late EndTxn meets an unseen transaction"];
  };
  world_.after(Milliseconds(world_.draw(0, 700)), [connection, request, count] {
    if (const auto open = connection.lock(); open && !open->must_close())
      open->send(request, count);
  });
  world_.after(Milliseconds(1'500), [connection] {
    if (const auto open = connection.lock()) open->close();
  });
  if (planned_.size() > 1 && world_.chance(200)) give_up();
}

void TransactionalProducer::on_success(const ProducerRequest& request,
                                       const kafka::TransactionOutcome& outcome) {
  planned_.pop_front();
  const auto [transaction, position] = request.first;
  for (std::uint32_t i = 0; i < request.records; ++i)
    checker_.on_stored(request.stream, Ordinal(outcome.value + i), {transaction, position + i});
  sequences_[request.stream] += request.records;
  if (!planned_.empty()) return;
  if (request.kind == Kind::commit) checker_.on_committed(transaction);
  if (request.kind == Kind::start) {
    instance_ = checker_.on_started(id_, earlier_instance_);
    has_epoch_per_transaction_ = world_.chance(500);
  } else if (request.kind != Kind::resume && !has_epoch_per_transaction_) {
    return;  // the older response has no epoch
  }
  if (std::exchange(producer_, outcome.producer()) != outcome.producer()) sequences_ = {};
}

void TransactionalProducer::on_error(Kind kind, kafka::ErrorCode error) {
  using enum kafka::ErrorCode;
  if (error == coordinator_not_available || error == coordinator_load_in_progress ||
      error == concurrent_transactions || error == request_timed_out)
    return;
  if (kind == Kind::start ||
      (error != producer_fenced && error != invalid_producer_epoch && error != invalid_txn_state))
    return world_.violation(fmt::format("request {} of a transactional producer got error {}",
                                        std::to_underlying(kind), std::to_underlying(error)));
  if (checker_.is_zombie(id_, instance_))
    ++world_.tally["zombie producer fenced"];
  else if (world_.now() < paused_until_ + Milliseconds(200))
    ++world_.tally["producer fenced after its timeout"];
  if (planned_.size() > 1) return give_up();
  planned_ = {{kind == Kind::resume ? Kind::start : Kind::resume}};
  // The other instance gets time for some transactions.
  if (kind == Kind::resume) paused_until_ = world_.now() + Milliseconds(world_.draw(300, 2'000));
}

}  // namespace warren::simulation
