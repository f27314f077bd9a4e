// Placing: how a moved message reaches one queue of the destination and looks there as it did.
// Warren is told so in the header BCC (service/placement.h). RabbitMQ has only routing: the message
// goes to its own exchange, which leads nowhere but to `detour`, and that finds the queue by a key
// in BCC. Pure: any thread.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <string_view>

#include "broker/amqp_codec/properties.h"
#include "broker/shovel/json_fields.h"
#include "broker/shovel/message.h"

namespace warren::shovel {

// Names all that a move leaves in a broker for a while; the exchange has just this name.
inline constexpr const char* detour = "warren-move";
// By which `detour` finds that queue. One word, which few topic bindings match.
std::string detour_key(std::string_view queue);

// A queue of the source, with what its arguments and policies say.
struct Queue {
  std::string vhost, name;
  bool stream = false, auto_delete = false, exclusive = false;
  bool dead_letters = false;
  bool own_limits = false;  // an argument lets it drop messages, and no policy can undo that
  std::optional<std::uint64_t> ttl_ms;
  bool buries_refused = false;  // at the destination: Limits::buries_refused

  static Queue of(const json::value& row);  // of GET /api/queues
};

// The ways into one vhost of the destination.
struct Ways {
  bool places = false;              // it is Warren
  bool unbound = false;             // its bindings are away: a dead letter would be lost
  std::set<std::string> exchanges;  // that lead to `detour` alone
};

// What is left of `ttl_ms`. No broker tells how long a message has waited, so this goes by the
// newest time that the message bears. A time by which it would have expired is not its arrival.
std::uint64_t remaining_ms(const amqp::BasicProperties& properties, std::uint64_t ttl_ms,
                           std::uint64_t now_ms);

bool must_wait(const Queue& queue, const Ways& ways);

// False: it must wait for the bindings. `now_ms`: none leaves each message its whole time to live.
bool place(Message& message, const Queue& queue, const Ways& ways,
           std::optional<std::uint64_t> now_ms);

// Of a stream's delivery.
std::uint64_t offset_of(const Message& message);

}  // namespace warren::shovel
