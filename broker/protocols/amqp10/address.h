// Address: what the address of a source, a target or a message names. Pure: any thread.
// Source: RabbitMQ's address formats, versions 1 and 2.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace warren::amqp10 {

inline constexpr std::string_view management_address = "/management";
inline constexpr std::size_t longest_address_part = 255;  // bytes of a name or a routing key

struct Address {
  enum class Kind : std::uint8_t {
    queue,           // it must exist
    declared_queue,  // it is created if it does not exist
    exchange,
    exchange_by_subject,  // each message's subject is its routing key
  };

  Kind kind = Kind::queue;
  std::string exchange;
  std::string key;  // the routing key, which for a queue is its name

  bool is_queue() const { return kind == Kind::queue || kind == Kind::declared_queue; }
  bool operator==(const Address&) const = default;
};

// These return nothing for an invalid address. A message's `to` must be of version 2.
std::optional<Address> parse_message_address(std::string_view text);
// `is_topic`: a name without a leading slash is a key of amq.topic, and not a queue.
std::optional<Address> parse_target_address(std::string_view text, bool is_topic = false);
std::optional<Address> parse_source_address(std::string_view text, bool is_topic = false);

std::string address_of_queue(std::string_view name);

}  // namespace warren::amqp10
