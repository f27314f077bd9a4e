// Subscription: one topic filter of an MQTT session, and the binding that stores it. Pure value.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "broker/amqp_codec/types.h"
#include "broker/catalog/definitions.h"
#include "broker/protocols/mqtt/codec/packets.h"

namespace warren::mqtt {

struct Subscription {
  std::string text;  // as the client sent it, including a $share prefix
  SubscriptionOptions options;
  std::uint32_t id = 0;  // 0: none
  bool is_exact = true;  // false: it matches by routing key, as in RabbitMQ
  std::string queue;
  std::string binding_key;
  std::string binding_arguments;  // encoded table fields

  bool is_shared() const { return text.starts_with("$share/"); }
  bool operator==(const Subscription&) const = default;
};

struct SubscriptionRules {
  std::string_view client_id;
  Version version = Version::v5;
  bool exact_topics = true;
  bool sparkplug = false;
  bool is_bridge = false;
};

// Returns nothing if the filter is invalid.
std::optional<Subscription> make_subscription(const Subscribe::Entry& entry, std::uint32_t id,
                                              const SubscriptionRules& rules);
// Also reads the bindings that RabbitMQ creates. REQUIRES: it is from catalog::MqttBindings.
Subscription subscription_of(const catalog::BindingInfo& binding, bool sparkplug);
amqp::FieldTable binding_arguments_of(const Subscription& subscription);

}  // namespace warren::mqtt
