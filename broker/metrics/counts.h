// The kinds of a node's meters, and its totals. Pure values: any thread. Nodes exchange readings by
// position, so adding a kind requires a new enum.
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <string_view>
#include <utility>

#include "broker/metrics/histogram.h"
#include "broker/metrics/meter.h"

namespace warren::metrics {

// Message events, named as in RabbitMQ's message_stats.
enum class Flow : std::uint8_t {
  publish,  // for a queue: messages routed to it
  routed,   // once for each queue that a publish reaches
  confirm,
  return_unroutable,
  drop_unroutable,
  deliver,
  deliver_no_ack,
  get,
  get_no_ack,
  get_empty,
  redeliver,
  ack,
  count
};

enum class ByteDirection : std::uint8_t { received, sent, count };

// The messages in a queue. `all` includes delayed messages and retained dead letters.
enum class Length : std::uint8_t { all, ready, unacknowledged, count };

enum class Churn : std::uint8_t {
  connection_created,
  connection_closed,
  channel_created,
  channel_closed,
  queue_declared,
  queue_created,
  queue_deleted,
  count
};

// A node's use of system resources.
enum class Resource : std::uint8_t { memory, disk_free, files, sockets, context_switches, count };

// The type that a queue was declared with.
enum class QueueType : std::uint8_t { classic, quorum, stream, count };

constexpr QueueType queue_type_named(std::string_view name) {
  if (name == "quorum") return QueueType::quorum;
  return name == "stream" ? QueueType::stream : QueueType::classic;
}

// One number for each member of an enum.
template <typename Kind>
struct Counts {
  std::array<std::uint64_t, kinds<Kind>> values{};

  std::uint64_t& operator[](Kind kind) { return values[std::to_underlying(kind)]; }
  std::uint64_t operator[](Kind kind) const { return values[std::to_underlying(kind)]; }
  Counts& operator+=(const Counts& other) {
    for (std::size_t i = 0; i < values.size(); ++i)
      values[i] += other.values[i];
    return *this;
  }
};

struct Logins {
  std::uint64_t succeeded = 0, failed = 0;

  Logins& operator+=(const Logins& other) {
    succeeded += other.succeeded;
    failed += other.failed;
    return *this;
  }
};

// The buckets of RabbitMQ's rabbitmq_message_size_bytes.
inline constexpr auto body_bounds = std::to_array<std::uint64_t>(
    {100, 1'000, 10'000, 100'000, 1'000'000, 10'000'000, 50'000'000, 100'000'000});

// What an operator can reset: all statistics that listings show with rates and samples, or the
// login counters.
enum class Resettable : std::uint8_t { statistics, logins };

// STOMP clients and requests of the HTTP API count as amqp091, as in RabbitMQ.
enum class Protocol : std::uint8_t {
  amqp091,
  amqp10,
  mqtt310,
  mqtt311,
  mqtt50,
  stream,
  kafka,
  count
};

struct ProtocolTotals {
  Counts<Flow> flow;
  std::array<Counts<Flow>, kinds<QueueType>> by_queue_type;  // counted as for queues
  std::uint64_t published_for_confirm = 0;
  Histogram body_sizes{body_bounds};
  Logins logins;  // of connections
  // Current counts. A publisher is a channel or link that has published.
  std::uint64_t publishers = 0, consumers = 0;

  ProtocolTotals& operator+=(const ProtocolTotals& other) {
    flow += other.flow;
    for (std::size_t type = 0; type < by_queue_type.size(); ++type)
      by_queue_type[type] += other.by_queue_type[type];
    published_for_confirm += other.published_for_confirm;
    body_sizes.merge(other.body_sizes);
    logins += other.logins;
    publishers += other.publishers;
    consumers += other.consumers;
    return *this;
  }
};

// Totals for the clients of one reactor or node, since the process started.
struct Totals {
  std::array<ProtocolTotals, kinds<Protocol>> by_protocol;
  Counts<Churn> churn;
  // The errors that were sent to clients of Protocol::stream, by response code.
  std::array<std::uint64_t, 20> stream_errors{};
  // By the request's name, which is a literal, and the first error code in the response.
  std::map<std::pair<std::string_view, std::int16_t>, std::uint64_t> kafka_responses;

  ProtocolTotals& of(Protocol protocol) { return by_protocol[std::to_underlying(protocol)]; }
  ProtocolTotals sum() const {
    ProtocolTotals all;
    for (const ProtocolTotals& one : by_protocol)
      all += one;
    return all;
  }
  Totals& operator+=(const Totals& other) {
    for (std::size_t protocol = 0; protocol < by_protocol.size(); ++protocol)
      by_protocol[protocol] += other.by_protocol[protocol];
    churn += other.churn;
    for (std::size_t code = 0; code < stream_errors.size(); ++code)
      stream_errors[code] += other.stream_errors[code];
    for (const auto& [kind, count] : other.kafka_responses)
      kafka_responses[kind] += count;
    return *this;
  }
};

// Why a message was dead-lettered, as in x-death, and how, as in RabbitMQ's dead_letter_strategy.
enum class Death : std::uint8_t { rejected, expired, maxlen, delivery_limit, count };
enum class DeadLetterStrategy : std::uint8_t { disabled, at_most_once, at_least_once, count };

// Counts for the queues that a node has led since the process started, indexed by QueueType and
// then by DeadLetterStrategy.
using Deaths = std::array<std::array<Counts<Death>, kinds<DeadLetterStrategy>>, kinds<QueueType>>;

}  // namespace warren::metrics
