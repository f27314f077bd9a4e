// Placement: an administrator puts a message into one queue, past all bindings, and consumers see
// the exchange and routing key that it was published with. It is a table in the header BCC, which
// no consumer sees (docs/moving.md). Pure: any thread.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "broker/queue/client_command.h"
#include "broker/service/login.h"
#include "broker/service/message.h"

namespace warren::service {

struct Placement {
  std::string queue;
  std::optional<std::uint64_t> ttl_ms;  // in place of `expiration`, which stays as it is
  bool redelivered = false;
  bool bare = false;      // the message had no header table
  bool has_died = false;  // its x-death goes on counting

  // Nothing: an ordinary message.
  static std::optional<Placement> of(const amqp::PropertyScan& properties);

  // Its queue, or none where that is missing. Errors: 403, 405, 406.
  Result<std::vector<QueueId>> route(const Message& message, Login& login) const;
  // Nothing: the properties are stored as they came.
  std::optional<std::string> kept_properties(const Message& message) const;
  void apply_to(queue::Publish& command) const;
};

bool is_placed_as_redelivered(const queue::Content& content);

}  // namespace warren::service
