#include "broker/perf/run.h"

#include <boost/asio/io_context.hpp>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "broker/amqp_client/blocking_channel.h"
#include "broker/perf/connection_options.h"
#include "broker/perf/cpu.h"
#include "broker/perf/protocols/amqp091_consumer.h"
#include "broker/perf/protocols/amqp091_producer.h"
#include "broker/perf/protocols/amqp10_consumer.h"
#include "broker/perf/protocols/amqp10_producer.h"
#include "broker/perf/protocols/mqtt_clients.h"
#include "broker/perf/protocols/stomp_clients.h"
#include "broker/perf/protocols/stream_clients.h"
#include "broker/perf/rpc_endpoint.h"

namespace warren::perf {

namespace {

class Run {
 public:
  explicit Run(const Options& options) : options_(options) {}

  std::string open();
  std::expected<Outcome, std::string> go();

 private:
  std::string declare_queues();
  std::string open_rpc_endpoints();
  std::unique_ptr<Producer> make_producer(Schedule schedule, std::uint64_t limit);
  std::unique_ptr<Consumer> make_consumer(std::uint32_t index);
  std::string open_clients();
  const Uri& uri(std::size_t index) const { return options_.uris[index % options_.uris.size()]; }
  void run_for(double seconds);
  bool is_over() const;
  std::expected<Outcome, std::string> measured(std::int64_t begun, const Outcome& before);
  Outcome snapshot(double cpu_us) const;
  void delete_queues();

  const Options& options_;
  boost::asio::io_context io_{1};
  Tally tally_;
  std::vector<std::unique_ptr<Producer>> producers_;
  std::vector<std::unique_ptr<Consumer>> consumers_;
  std::vector<std::unique_ptr<RpcEndpoint>> rpc_endpoints_;
};

std::string Run::declare_queues() {
  amqp_client::BlockingChannel channel(io_, connection_options());
  if (const auto opened = channel.open(uri(0)); !opened) return opened.error();
  for (std::uint32_t i = 0; i < options_.queues; ++i) {
    amqp::QueueDeclare declare;
    declare.queue = options_.queue_name(i);
    declare.durable = options_.durable;
    if (!options_.queue_type.empty()) declare.arguments.add("x-queue-type", options_.queue_type);
    if (!options_.order_key.empty()) declare.arguments.add("x-order-key", options_.order_key);
    if (const auto declared = channel.call<amqp::QueueDeclareOk>(declare); !declared) {
      return declared.error();
    }
    if (options_.exchange.empty()) continue;
    const amqp::QueueBind bind{
        .queue = declare.queue, .exchange = options_.exchange, .routing_key = declare.queue};
    if (const auto bound = channel.call<amqp::QueueBindOk>(bind); !bound) return bound.error();
  }
  return {};
}

void Run::delete_queues() {
  if (options_.protocol == Protocol::mqtt) return delete_mqtt_sessions(io_, options_);
  amqp_client::BlockingChannel channel(io_, connection_options());
  if (!channel.open(uri(0))) return;
  for (std::uint32_t i = 0; i < options_.queues; ++i) {
    amqp::QueueDelete remove;
    remove.queue = options_.queue_name(i);
    if (!channel.call<amqp::QueueDeleteOk>(remove)) return;
  }
}

std::string Run::open_rpc_endpoints() {
  for (const auto role : {RpcEndpoint::Role::server, RpcEndpoint::Role::client}) {
    const bool serves = role == RpcEndpoint::Role::server;
    for (std::uint32_t i = 0; i < (serves ? options_.consumers : options_.producers); ++i) {
      rpc_endpoints_.push_back(std::make_unique<RpcEndpoint>(io_, options_, tally_, role));
      std::string problem =
          rpc_endpoints_.back()->open(uri(serves ? i + 1 : i), options_.queue_name(i));
      if (!problem.empty()) return problem;
    }
  }
  return {};
}

std::unique_ptr<Producer> Run::make_producer(Schedule schedule, std::uint64_t limit) {
  switch (options_.protocol) {
    case Protocol::amqp091:
      return std::make_unique<Amqp091Producer>(io_, options_, tally_, schedule, limit);
    case Protocol::amqp10:
      return std::make_unique<Amqp10Producer>(io_, options_, tally_, schedule, limit);
    case Protocol::mqtt:
      return make_mqtt_producer(io_, options_, tally_, schedule, limit);
    case Protocol::stomp:
      return make_stomp_producer(io_, options_, tally_, schedule, limit);
    case Protocol::stream:
      return make_stream_producer(io_, options_, tally_, schedule, limit);
  }
  std::unreachable();
}

std::unique_ptr<Consumer> Run::make_consumer(std::uint32_t index) {
  switch (options_.protocol) {
    case Protocol::amqp091:
      return std::make_unique<Amqp091Consumer>(io_, options_, tally_);
    case Protocol::amqp10:
      return std::make_unique<Amqp10Consumer>(io_, options_, tally_);
    case Protocol::mqtt:
      return make_mqtt_consumer(io_, options_, tally_, index);
    case Protocol::stomp:
      return make_stomp_consumer(io_, options_, tally_);
    case Protocol::stream:
      return make_stream_consumer(io_, options_, tally_);
  }
  std::unreachable();
}

std::string Run::open_clients() {
  for (std::uint32_t i = 0; i < options_.consumers; ++i) {
    consumers_.push_back(make_consumer(i));
    std::string problem =
        consumers_.back()->open(options_.client_uri(i + 1), options_.queue_name(i));
    if (!problem.empty()) return problem;
  }
  for (std::uint32_t i = 0; i < options_.producers; ++i) {
    const std::uint64_t share = options_.messages / options_.producers +
                                (i < options_.messages % options_.producers ? 1 : 0);
    const Schedule schedule(options_.rate / options_.producers,
                            static_cast<double>(i) / options_.producers);
    producers_.push_back(make_producer(schedule, share));
    std::string problem = producers_.back()->open(options_.client_uri(i), options_.queue_name(i));
    if (!problem.empty()) return problem;
  }
  return {};
}

std::string Run::open() {
  if (options_.protocol == Protocol::mqtt) return open_clients();
  if (std::string problem = declare_queues(); !problem.empty()) return problem;
  if (options_.rpc) return open_rpc_endpoints();
  return open_clients();
}

bool Run::is_over() const {
  if (!tally_.failure.empty()) return true;
  if (options_.messages == 0) return false;
  if (options_.consumers > 0) return tally_.consumed >= options_.messages;
  for (const auto& producer : producers_) {
    if (!producer->is_done()) return false;
  }
  return true;
}

void Run::run_for(double seconds) {
  const auto deadline = now_ns() + static_cast<std::int64_t>(seconds * 1e9);
  while (now_ns() < deadline && !is_over()) {
    io_.run_one_for(std::chrono::milliseconds(10));
    for (int i = 0; i < 64 && io_.poll_one() > 0; ++i) {
    }
  }
}

Outcome Run::snapshot(double cpu_us) const {
  Outcome outcome;
  outcome.published = tally_.published;
  outcome.confirmed = tally_.confirmed;
  outcome.nacked = tally_.nacked;
  outcome.consumed = tally_.consumed;
  outcome.redelivered = tally_.redelivered;
  outcome.cpu_us = cpu_us;
  return outcome;
}

std::expected<Outcome, std::string> Run::measured(std::int64_t begun, const Outcome& before) {
  const auto cpu = cpu_microseconds(options_.pids);
  if (!cpu) return std::unexpected(cpu.error());
  Outcome outcome = snapshot(*cpu - before.cpu_us);
  outcome.seconds = static_cast<double>(now_ns() - begun) * 1e-9;
  outcome.published -= before.published;
  outcome.confirmed -= before.confirmed;
  outcome.nacked -= before.nacked;
  outcome.consumed -= before.consumed;
  outcome.redelivered -= before.redelivered;
  outcome.delivery = tally_.delivery;
  outcome.confirm = tally_.confirm;
  return outcome;
}

std::expected<Outcome, std::string> Run::go() {
  for (const auto& consumer : consumers_)
    consumer->start();
  for (const auto& producer : producers_)
    producer->start();
  for (const auto& endpoint : rpc_endpoints_)
    endpoint->start();
  if (options_.messages == 0) run_for(options_.warmup);
  tally_.delivery.clear();
  tally_.confirm.clear();
  const auto cpu = cpu_microseconds(options_.pids);
  if (!cpu) return std::unexpected(cpu.error());
  const Outcome before = options_.messages == 0 ? snapshot(*cpu) : Outcome{.cpu_us = *cpu};
  const std::int64_t begun = now_ns();
  constexpr double day = 86400;
  run_for(options_.messages == 0 ? options_.seconds : day);
  auto outcome = measured(begun, before);
  for (const auto& producer : producers_)
    producer->stop();
  for (const auto& consumer : consumers_)
    consumer->settle();
  io_.run_for(std::chrono::milliseconds(50));  // for the last acknowledgements to leave
  for (const auto& producer : producers_)
    producer->close();
  for (const auto& consumer : consumers_)
    consumer->close();
  for (const auto& endpoint : rpc_endpoints_)
    endpoint->close();
  io_.poll();
  if (!options_.keep) delete_queues();
  if (!tally_.failure.empty()) return std::unexpected(tally_.failure);
  return outcome;
}

}  // namespace

std::expected<Outcome, std::string> run(const Options& options) {
  Run one(options);
  if (std::string problem = one.open(); !problem.empty()) return std::unexpected(problem);
  return one.go();
}

}  // namespace warren::perf
