#include "broker/migration/mqtt/mqtt_losses.h"

#include <algorithm>

namespace warren::migration {

std::optional<std::string> unlisted_retained_loss(const Plan& plan, const BrokerInventory& source,
                                                  const BrokerInventory& destination) {
  if (!source.is_rabbitmq() || plan.has_topics_file) return std::nullopt;
  if (destination.is_rabbitmq() && source.serves_mqtt(plan.source))
    return "RabbitMQ cannot list its retained MQTT messages, and none is migrated to RabbitMQ: "
           "publish them again";
  if (plan.mqtt.port == 0) return std::nullopt;
  return "RabbitMQ cannot list its retained MQTT messages. Only those are migrated whose topic has "
         "a subscription without wildcards, or a message in a session. Name the other topics with "
         "--retained-topics, or give it an empty file if there are none";
}

std::optional<std::string> delayed_will_loss(const Plan& plan, const BrokerInventory& source,
                                             const std::string& vhost, WillsOf clients) {
  if (source.is_rabbitmq() || !source.serves_mqtt(plan.source)) return std::nullopt;
  const Outcome<json::value> sessions =
      plan.source.get(fmt::format("warren/mqtt-sessions/{}?columns=has_will{}", escaped(vhost),
                                  clients == WillsOf::offline_clients ? "&state=offline" : ""));
  if (!sessions)
    return fmt::format("MQTT wills in vhost '{}' cannot be listed, and are not migrated: {}", vhost,
                       sessions.error());
  const auto count = std::ranges::count_if(
      items_of(*sessions), [](const json::value& row) { return flag_at(row, "has_will"); });
  if (count == 0) return std::nullopt;
  return fmt::format(
      "the source keeps {} in vhost '{}'. Run the command again when it has published all",
      quantity(count, "delayed MQTT will"), vhost);
}

}  // namespace warren::migration
