// SubscriptionDefinition: a durable or shared JMS subscription, and its form as the name and the
// arguments of a queue. Pure: any thread. Source: AMQP JMS Mapping 1.0; Jakarta Messaging 3.1 §8.3.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include "broker/amqp10_codec/performatives.h"
#include "broker/amqp_codec/types.h"
#include "broker/catalog/definitions.h"
#include "broker/protocols/amqp10/failure.h"

namespace warren::amqp10 {

// Whether a source with a JMS topic asks for a durable or shared subscription.
bool names_subscription(const Source& source);
// Without a source, `attach` looks up a durable subscription. Error: invalid-field, the name is too
// long or the subscription needs a client id.
Checked<std::string> subscription_queue_name(const Attach& attach, std::string_view client_id);
// The arguments with which a queue takes only its subscriber's messages. `filter` is the result of
// selector::encode_clauses(), and `no_local` the subscriber's client id if it has asked for that.
amqp::FieldTable filter_arguments(std::string_view filter,
                                  const std::optional<std::string>& no_local);

struct SubscriptionDefinition {
  std::string exchange, topic;
  std::string filter;                   // as for filter_arguments()
  std::optional<std::string> no_local;  // likewise
  bool is_shared = false;

  amqp::FieldTable arguments() const;
  // Returns nothing if these are not the arguments of a subscription.
  static std::optional<SubscriptionDefinition> of(const catalog::Arguments& arguments);
  bool operator==(const SubscriptionDefinition&) const = default;
};

}  // namespace warren::amqp10
