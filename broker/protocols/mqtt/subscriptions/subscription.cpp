#include "broker/protocols/mqtt/subscriptions/subscription.h"

#include <fmt/format.h>
#include <algorithm>
#include <utility>

#include "broker/amqp_codec/table.h"
#include "broker/protocols/mqtt/codec/topic.h"
#include "broker/protocols/mqtt/session/mqtt_queues.h"
#include "broker/routing/topic_table.h"
#include "broker/service/topology/arguments.h"

namespace warren::mqtt {

namespace {

constexpr char options_argument[] = "x-mqtt-subscription-opts";
constexpr char share_name_argument[] = "x-mqtt-share-name";

amqp::FieldTable options_table_of(const Subscription& subscription) {
  const SubscriptionOptions& options = subscription.options;
  amqp::FieldTable table;
  if (subscription.id != 0) table.add("id", subscription.id);
  table.add("no-local", options.no_local);
  table.add("qos", options.qos);
  table.add("retain-as-published", options.retain_as_published);
  table.add("retain-handling", std::to_underlying(options.retain_handling));
  return table;
}

// An operator can create such a binding too, so every value is checked.
void read_options_table(const amqp::FieldTable& table, Subscription& subscription) {
  const auto number = [&table](std::string_view name, std::int64_t highest) {
    return std::clamp<std::int64_t>(table.as_integer(name).value_or(0), 0, highest);
  };
  subscription.id = static_cast<std::uint32_t>(number("id", largest_variable_integer));
  subscription.options = {static_cast<Qos>(number("qos", 2)),
                          table.as_bool("no-local").value_or(false),
                          table.as_bool("retain-as-published").value_or(false),
                          static_cast<RetainHandling>(number("retain-handling", 2))};
}

}  // namespace

std::optional<Subscription> make_subscription(const Subscribe::Entry& entry, std::uint32_t id,
                                              const SubscriptionRules& rules) {
  const std::optional<ParsedFilter> parsed = parse_filter(entry.filter);
  if (!parsed) return std::nullopt;
  Subscription made{.text = std::string(entry.filter), .options = entry.options, .id = id};
  to_routing_key(parsed->filter, rules.sparkplug, made.binding_key);
  const bool is_key_truncated = made.binding_key.size() < parsed->filter.size();
  made.is_exact = rules.exact_topics || is_key_truncated || made.is_shared();

  // A bridge cannot ask for these options before MQTT 5. Without them, its messages would loop.
  const bool implies_options = rules.is_bridge && rules.version != Version::v5;
  if (implies_options) {
    made.options.no_local = !made.is_shared();
    made.options.retain_as_published = true;
  }

  amqp::FieldTable arguments;
  // Otherwise the queue's name tells the QoS, and there are no other options.
  if (rules.version == Version::v5 || entry.options.qos == 2 || made.is_shared() ||
      implies_options) {
    arguments.add("x-binding-key", made.binding_key);
    arguments.add(options_argument, options_table_of(made));
  }
  if (made.is_exact) arguments.add(routing::mqtt_filter_argument, parsed->filter);
  if (made.is_shared()) {
    made.queue = mqtt_shared_queue_name(parsed->share_name, parsed->filter);
    arguments.add(share_name_argument, parsed->share_name);
    arguments.add(catalog::mqtt_member_argument, mqtt_queue_name(rules.client_id, 1));
  } else {
    made.queue = mqtt_queue_name(rules.client_id, entry.options.qos);
  }
  made.binding_arguments = service::arguments_octets(arguments);
  return made;
}

Subscription subscription_of(const catalog::BindingInfo& binding, bool sparkplug) {
  Subscription found{.queue = binding.destination,
                     .binding_key = binding.routing_key,
                     .binding_arguments = std::string(binding.arguments.encoded())};
  const amqp::FieldTable arguments = binding_arguments_of(found);
  found.options.qos = found.queue.ends_with("qos0") ? 0 : 1;
  if (const amqp::FieldTable* options = arguments.as_table(options_argument))
    read_options_table(*options, found);
  const std::string_view filter = arguments.as_string(routing::mqtt_filter_argument).value_or("");
  found.is_exact = routing::is_key_of_mqtt_topic(found.binding_key, filter);
  found.text =
      found.is_exact ? std::string(filter) : filter_of_binding_key(found.binding_key, sparkplug);
  if (!catalog::mqtt_member_of(binding).empty())
    found.text = fmt::format("$share/{}/{}", arguments.as_string(share_name_argument).value_or(""),
                             found.text);
  return found;
}

amqp::FieldTable binding_arguments_of(const Subscription& subscription) {
  return amqp::decode_table_fields(subscription.binding_arguments).value_or(amqp::FieldTable());
}

}  // namespace warren::mqtt
