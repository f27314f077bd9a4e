// Messages as the HTTP API shows them: RabbitMQ's rows of what it takes from a queue. Pure: any
// thread.
#pragma once

#include <boost/json/object.hpp>
#include <string>
#include <string_view>

#include "broker/queue/delivery.h"

namespace warren::http {

// Is this its message_id, its correlation_id, or a word of its header `x-message-key` (a string, or
// an array of them)?
bool has_key(const queue::Content& content, const std::string& key);

struct Payload {
  std::string octets;   // the first of the body
  bool cut = false;     // the body goes on
  bool as_text = true;  // where it is UTF-8; else base64
};

// Without what tells of its place in the queue.
boost::json::object message_json(const queue::Delivery& message, const Payload& payload);

}  // namespace warren::http
