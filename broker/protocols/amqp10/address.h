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

inline constexpr std::string_view jms_topic_exchange = "amq.topic";

// What a JMS client says that an address is, in a capability or in a message annotation.
enum class JmsType : std::uint8_t { none, queue, topic, temporary_queue, temporary_topic };

constexpr bool is_jms_topic(JmsType type) {
  return type == JmsType::topic || type == JmsType::temporary_topic;
}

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
// A JMS name may contain slashes. Without one of RabbitMQ's prefixes, a topic's name is a key of
// amq.topic.
std::optional<Address> parse_target_address(std::string_view text, JmsType type = JmsType::none);
std::optional<Address> parse_source_address(std::string_view text, JmsType type = JmsType::none);

std::string address_of_queue(std::string_view name);
std::string address_of_exchange(std::string_view name, std::string_view key);

}  // namespace warren::amqp10
