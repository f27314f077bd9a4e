#include "tests/simulation/log/transactions/producer_connection.h"

#include <fmt/format.h>

#include <string>
#include <utility>

#include "broker/protocols/kafka/handlers/produce/produce_errors.h"
#include "broker/records/kafka/batch_writer.h"
#include "broker/records/kafka/validation.h"
#include "tests/simulation/log/transactions/isolation_checker.h"

namespace warren::simulation {

namespace {

constexpr std::uint64_t transactional_retention_ms = 86'400'000;

queue::Content transactional_content(const ProducerRequest& request) {
  records::kafka::BatchWriter writer(
      {.attributes = records::kafka::BatchHead::transactional_bit,
       .producer_id = request.producer.id,
       .producer_epoch = request.producer.epoch,
       .base_sequence = static_cast<std::int32_t>(request.sequence)});
  for (std::uint32_t delta = 0; delta < request.records; ++delta) {
    const Key record{request.first.publisher, request.first.sequence + delta};
    const std::string key = std::to_string(IsolationChecker::compaction_key(record));
    const std::string value = record.octets();
    writer.add({.offset_delta = delta, .timestamp_ms = 1, .key = key, .value = value});
  }
  const std::string body = writer.finish();
  const auto checked = records::kafka::check_record_batch(body, {.allows_transactions = true});
  const Bytes all(body + checked.value().header.encode());
  return {.owner = all.owner(),
          .body = all.view().substr(0, body.size()),
          .native = all.view().substr(body.size())};
}

}  // namespace

QueueId transactional_stream(const catalog::Snapshot& catalog, std::size_t index) {
  if (index == IsolationChecker::compacted_stream)
    return kafka::stream_of(catalog, "/", transactional_compacted_topic, 0);
  return kafka::stream_of(catalog, "/", transactional_topic, static_cast<std::int32_t>(index));
}

std::shared_ptr<ProducerConnection> ProducerConnection::open(World& world, Process& process) {
  auto connection = std::make_shared<ProducerConnection>(world, process, world.draw(0, 1));
  process.keep(connection);
  return connection;
}

ProducerConnection::ProducerConnection(World& world, Process& process, std::uint64_t reactor)
    : world_(world), groups_(process.groups(reactor)), key_(groups_.open(this)) {
  coordinator_.emplace(
      kafka::CoordinatorPorts{process.reactor(reactor), groups_, process.definitions(reactor)});
  coordinator_->channel().on_stale_command = [this] { must_close_ = true; };
}

void ProducerConnection::close() {
  coordinator_.reset();
  on_batch_ = nullptr;
  groups_.close(key_, [](const Result<void>&) {});
}

void ProducerConnection::send(const ProducerRequest& request, const OnResponse& done) {
  using Kind = ProducerRequest::Kind;
  const catalog::Snapshot& catalog = coordinator_->channel().catalog();
  const kafka::TransactionCoordinator::Producer producer{
      kafka::group_key(catalog, "/", fmt::format("processor{}", request.id)), request.producer,
      request.has_epoch_per_transaction};
  const QueueId stream = transactional_stream(catalog, request.stream);
  const auto on_error = [done](kafka::ErrorCode error) { done({error}); };
  switch (request.kind) {
    case Kind::start:
    case Kind::resume: {
      kafka::transaction_action::Init init{
          static_cast<std::int64_t>(world_.draw(0, UINT32_MAX - 1)), kafka_transaction_timeout_ms,
          transactional_retention_ms};
      if (request.kind == Kind::resume) init.present = request.producer;
      return coordinator_->init(producer.key, init, done);
    }
    case Kind::add_partition:
      return coordinator_->add_partitions(producer, {stream}, on_error);
    case Kind::produce:
      if (coordinator_->may_write(producer, {stream})) return submit_batch(request, stream, done);
      return coordinator_->prepare_writes(producer, {stream}, [=, this](kafka::ErrorCode error) {
        error == kafka::ErrorCode::none ? submit_batch(request, stream, done) : done({error});
      });
    case Kind::add_group:
      return coordinator_->add_group(producer, transactional_group, on_error);
    case Kind::commit_offset: {
      const kafka::PartitionOffset offset{static_cast<std::int32_t>(request.stream), stream,
                                          static_cast<std::int64_t>(request.first.publisher)};
      return coordinator_->commit_offsets(producer, transactional_group,
                                          {.topics = {{transactional_topic, {offset}}}},
                                          transactional_retention_ms, on_error);
    }
    case Kind::commit:
    case Kind::abort:
      return coordinator_->end(producer, request.kind == Kind::commit, done);
    case Kind::abort_as_operator:
      return coordinator_->abort(producer.key, {}, on_error);
  }
}

void ProducerConnection::submit_batch(const ProducerRequest& request, QueueId stream,
                                      const OnResponse& done) {
  on_batch_ = [this, producer_id = request.producer.id, done](queue::Outcome outcome) {
    if (outcome.code == queue::OutcomeCode::repeated)
      ++world_.tally["transactional batch repeated"];
    if (outcome.code == queue::OutcomeCode::ok || outcome.code == queue::OutcomeCode::repeated)
      return done({kafka::ErrorCode::none, outcome.value});
    coordinator_->forget_writes(producer_id);
    done({kafka::produce_error_of(outcome, nullptr).code});
  };
  queue::Publish publish;
  publish.origin = {key_, ++last_tag_};
  publish.queues = {stream};
  publish.content = transactional_content(request);
  groups_.submit(coordinator_->channel().catalog().queue(stream)->group, {std::move(publish)});
}

void ProducerConnection::on_outcomes(std::span<const queue::CommandOutcome> outcomes) {
  for (const auto& [origin, outcome] : outcomes)
    if (on_batch_) std::exchange(on_batch_, nullptr)(outcome);
}

}  // namespace warren::simulation
