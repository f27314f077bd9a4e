// Trace: the firehose. What a channel publishes and is delivered in a vhost that is traced is
// copied to the exchange amq.rabbitmq.trace. Nobody waits for a copy, and where there is no room
// for publishes it is left out. Made for one message, once the catalog says that the vhost is
// traced; the channel's reactor. Source: RabbitMQ's firehose tracer, rabbit_trace.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>

#include "broker/amqp_codec/content.h"
#include "broker/amqp_codec/types.h"
#include "broker/base/bytes.h"
#include "broker/base/ids.h"
#include "broker/queue/delivery.h"

namespace warren::amqp091 {

class Connection;

class Trace {
 public:
  // `key`: the channel's at the door.
  Trace(Connection& connection, ChannelNumber channel, std::uint64_t key)
      : connection_(connection), channel_(channel), key_(key) {}

  // `queues`: those that it reaches.
  void published(const amqp::PublishedMessage& message, std::span<const QueueId> queues) const;
  // `shown`: its properties as the consumer gets them. A body that comes in parts is left out.
  void delivered(const queue::Delivery& delivery, std::string_view shown) const;

 private:
  struct Source {
    std::string_view exchange, routing_key, properties;
  };

  amqp::FieldTable describe(const Source& message, std::string_view shown) const;
  void add_client(amqp::FieldTable& headers) const;
  void copy(std::string routing_key, amqp::FieldTable headers, const Bytes& body) const;

  Connection& connection_;
  const ChannelNumber channel_;
  const std::uint64_t key_;
};

}  // namespace warren::amqp091
