// What to load the broker with, from the command line. Plain values.
#pragma once

#include <chrono>
#include <cstdint>
#include <expected>
#include <string>
#include <string_view>
#include <vector>

#include "broker/amqp_client/uri.h"

namespace warren::perf {

using amqp_client::Uri;

// amqp://user:password@host:port/vhost, all but the scheme optional.
std::expected<Uri, std::string> parse_uri(std::string_view text);

enum class Protocol : std::uint8_t { amqp091, amqp10, mqtt, stomp, stream };

struct Options {
  std::vector<Uri> uris;  // connections go to them in turn
  Protocol protocol = Protocol::amqp091;
  std::vector<std::uint16_t> ports;  // if not AMQP, used in turn; empty: the standard one
  std::uint32_t batch = 100;         // the most records in a frame of the stream protocol
  bool exactly_once = false;         // MQTT's QoS 2 instead of 1
  std::uint32_t in_flight = 0;       // undelivered messages of an MQTT topic; 0: no limit
  std::string queue = "warren-perf";
  std::uint32_t queues = 1;  // more: NAME-0, NAME-1, …; producers and consumers go in turn
  std::string exchange;      // each queue is bound to it by its name; empty: the default one
  std::string queue_type;    // x-queue-type; empty: the broker's default
  std::string offset;        // x-stream-offset: first, last or next; empty: the broker's default
  std::uint32_t producers = 1, consumers = 1;
  std::uint32_t size = 1024;         // bytes of body; from 8 on latency is measured
  std::uint32_t confirm_window = 0;  // unconfirmed messages a producer; 0: no confirms
  std::uint16_t prefetch = 0;        // 0: no limit
  std::uint32_t delay_ms = 0;        // x-delay; latency of deliveries is then what is beyond it
  std::uint32_t keys = 0;            // values of the header `key`, drawn at random; 0: no header
  std::string order_key;             // x-order-key; empty: none
  bool json_bodies = false;
  bool rpc = false;  // producers send requests, and consumers reply through direct reply-to
  bool auto_ack = false;
  std::uint32_t ack_every = 1;
  double rate = 0;      // messages a second of all producers together; 0: as fast as it goes
  double seconds = 10;  // measured time, after warmup
  double warmup = 1;
  std::uint64_t messages = 0;  // published in all, then stop when consumed; 0: by time
  bool durable = true;         // queue durable and messages persistent
  bool keep = false;           // leave the queues when done
  bool json = false;
  std::vector<int> pids;  // of the brokers, for CPU per message

  std::string queue_name(std::uint32_t index) const;
  // The address for the producer or consumer with this index.
  Uri client_uri(std::size_t index) const;
  // Of the messages that are published over MQTT.
  std::uint8_t qos() const { return confirm_window == 0 ? 0 : exactly_once ? 2 : 1; }
};

}  // namespace warren::perf
