// Definition: what a runtime parameter of the component `shovel` asks for. Pure: any thread.
// Source: the keys of RabbitMQ 4.2's dynamic shovels, with their older spellings.
#pragma once

#include <boost/json/value.hpp>
#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "broker/amqp_codec/properties.h"
#include "broker/shovel/uri.h"

namespace warren::shovel {

inline constexpr const char* component = "shovel";

// The source or the destination.
struct End {
  std::vector<Uri> uris;  // tried in turn; at least one
  std::optional<std::string> queue, exchange, key;
  amqp::FieldTable queue_arguments;
  bool predeclared = false;
};

struct Definition {
  End source, destination;
  amqp::FieldTable consumer_arguments;
  std::uint16_t prefetch = 1000;
  std::optional<std::uint64_t> delete_after;  // so many messages
  bool delete_after_queue_length = false;
  std::chrono::milliseconds reconnect_delay{5000};  // 0: it stays down
  bool forward_headers = false, timestamp_header = false;
  amqp::BasicProperties properties;  // those that are set replace the message's
};

Outcome<Definition> read_definition(const boost::json::value& definition);

// Nothing: it is good.
std::optional<std::string> fault_of(const boost::json::value& definition);

}  // namespace warren::shovel
