#include "broker/protocols/mqtt/session/mqtt_queues.h"

#include <fmt/format.h>
#include "broker/base/utf8.h"
#include "broker/routing/stable_hash.h"

namespace warren::mqtt {

namespace {

constexpr std::size_t longest_name = 255, kept_bytes = 200;

std::string mqtt_name_of(std::string_view owner, std::string_view suffix) {
  std::string name = fmt::format("{}{}{}", catalog::mqtt_queue_prefix, owner, suffix);
  if (name.size() <= longest_name && name.find_first_of("\r\n") == std::string::npos) return name;
  std::string kept(utf8_prefix(owner, kept_bytes));
  for (char& byte : kept)
    if (byte == '\r' || byte == '\n') byte = '_';
  return fmt::format("{}{}-{:016x}{}", catalog::mqtt_queue_prefix, kept,
                     routing::stable_hash(owner), suffix);
}

}  // namespace

std::string mqtt_queue_name(std::string_view client_id, std::uint8_t qos) {
  return mqtt_name_of(client_id, qos == 0 ? "qos0" : "qos1");
}

std::string_view mqtt_client_id_of(std::string_view queue_name) {
  constexpr std::size_t suffix_bytes = 4, hash_digits = 16, longest_character = 4;
  if (!catalog::is_mqtt_session_queue(queue_name)) return {};
  std::string_view id = queue_name.substr(catalog::mqtt_queue_prefix.size());
  id.remove_suffix(suffix_bytes);
  const std::size_t dash = id.find_last_not_of("0123456789abcdef");
  const bool has_hash = dash != id.npos && id[dash] == '-' && id.size() - dash == hash_digits + 1;
  return has_hash && (dash + longest_character > kept_bytes || id.contains('_')) ? "" : id;
}

std::string mqtt_shared_queue_name(std::string_view share_name, std::string_view filter) {
  return mqtt_name_of(fmt::format("{}/{}", share_name, filter), catalog::mqtt_shared_queue_suffix);
}

std::vector<QueueId> mqtt_session_queues(const catalog::Snapshot& catalog, std::string_view vhost,
                                         std::string_view client_id) {
  std::vector<QueueId> queues;
  for (std::uint8_t qos = 0; qos <= 1; ++qos)
    if (const catalog::QueueInfo* queue = catalog.queue(vhost, mqtt_queue_name(client_id, qos)))
      queues.push_back(queue->id);
  return queues;
}

std::array<QueueId, 2> mqtt_lasting_queues(const catalog::Snapshot& catalog, std::string_view vhost,
                                           std::string_view client_id) {
  std::array<QueueId, 2> queues{};
  for (std::uint8_t qos = 0; qos <= 1; ++qos) {
    const catalog::QueueInfo* queue = catalog.queue(vhost, mqtt_queue_name(client_id, qos));
    if (queue != nullptr && !queue->exclusive) queues[qos] = queue->id;
  }
  return queues;
}

MqttInventory mqtt_inventory_in(const catalog::Snapshot& catalog, std::string_view vhost,
                                std::string_view client_id, std::string_view exchange) {
  MqttInventory found{.queues = mqtt_lasting_queues(catalog, vhost, client_id)};
  const auto add = [&](const catalog::BindingInfo& binding) {
    if (binding.source == exchange) found.add(binding.destination, binding.routing_key);
  };
  for (const QueueId id : found.queues)
    if (id) catalog.mqtt_bindings().visit(vhost, catalog.queue(id)->name, add);
  return found;
}

}  // namespace warren::mqtt
