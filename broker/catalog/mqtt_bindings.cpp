#include "broker/catalog/mqtt_bindings.h"

#include <algorithm>

#include "broker/catalog/arguments.h"
#include "broker/catalog/tables.h"

namespace warren::catalog {

namespace {

bool is_mqtt_session_queue(std::string_view name) {
  return name.starts_with(mqtt_queue_prefix) && (name.ends_with("qos0") || name.ends_with("qos1"));
}

// Empty if the binding is not a subscription.
std::string_view mqtt_session_queue_of(const BindingInfo& binding) {
  if (binding.kind == DestinationKind::queue && is_mqtt_session_queue(binding.destination))
    return binding.destination;
  return mqtt_member_of(binding);
}

}  // namespace

std::string_view mqtt_member_of(const BindingInfo& binding) {
  if (binding.kind != DestinationKind::queue ||
      !binding.destination.starts_with(mqtt_queue_prefix) ||
      !binding.destination.ends_with(mqtt_shared_queue_suffix))
    return {};
  const Argument* member = find_argument(binding.arguments, mqtt_member_argument);
  if (member == nullptr || !is_mqtt_session_queue(member->value)) return {};
  return member->value;
}

MqttBindings::RowTraits::Key MqttBindings::RowTraits::key(const BindingInfo& binding) {
  return {binding.vhost, mqtt_session_queue_of(binding)};
}

std::uint64_t MqttBindings::RowTraits::hash(const Key& key) {
  return hash_pair({key.first, key.second});
}

void MqttBindings::add(const Pointer& binding) {
  const std::string_view queue = mqtt_session_queue_of(*binding);
  if (queue.empty()) return;
  Row row{of(binding->vhost, queue)};
  const auto at = std::ranges::partition_point(
      row.bindings, [&](const Pointer& other) { return key_of(*other) < key_of(*binding); });
  row.bindings.insert(at, binding);
  store({binding->vhost, queue}, std::move(row));
}

void MqttBindings::remove(const Pointer& binding) {
  const std::string_view queue = mqtt_session_queue_of(*binding);
  if (queue.empty()) return;
  Row row{of(binding->vhost, queue)};
  std::erase(row.bindings, binding);
  store({binding->vhost, queue}, std::move(row));
}

void MqttBindings::store(const RowTraits::Key& key, Row row) {
  if (row.bindings.size() == 1)
    singles_.put(row.bindings.front());
  else
    singles_.erase(key);
  if (row.bindings.size() > 1)
    rows_.put(std::move(row));
  else
    rows_.erase(key);
}

std::vector<MqttBindings::Pointer> MqttBindings::of(std::string_view vhost,
                                                    std::string_view queue) const {
  if (Pointer single = singles_.find_shared({vhost, queue})) return {std::move(single)};
  const Row* row = rows_.find({vhost, queue});
  return row == nullptr ? std::vector<Pointer>() : row->bindings;
}

}  // namespace warren::catalog
