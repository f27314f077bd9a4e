#include "broker/catalog/mqtt/mqtt_bindings.h"

#include "broker/catalog/tables.h"

namespace warren::catalog {

namespace {

// Empty if the binding is not a subscription.
std::string_view mqtt_session_queue_of(const BindingInfo& binding) {
  if (binding.kind == DestinationKind::queue && is_mqtt_session_queue(binding.destination))
    return binding.destination;
  return mqtt_member_of(binding);
}

}  // namespace

bool is_mqtt_session_queue(std::string_view name) {
  return name.starts_with(mqtt_queue_prefix) && (name.ends_with("qos0") || name.ends_with("qos1"));
}

std::string_view mqtt_member_of(const BindingInfo& binding) {
  if (binding.kind != DestinationKind::queue ||
      !binding.destination.starts_with(mqtt_queue_prefix) ||
      !binding.destination.ends_with(mqtt_shared_queue_suffix))
    return {};
  const std::string_view member = binding.arguments.find(mqtt_member_argument).value_or("");
  return is_mqtt_session_queue(member) ? member : std::string_view();
}

struct MqttBindings::Row {
  Pointer first;  // owns the strings of the key, even after it is removed
  routing::PersistentMap<BindingInfo, ByBinding> bindings;
};

MqttBindings::RowTraits::Key MqttBindings::RowTraits::key(const Row& row) {
  return key(*row.first);
}

MqttBindings::RowTraits::Key MqttBindings::RowTraits::key(const BindingInfo& binding) {
  return {binding.vhost, mqtt_session_queue_of(binding)};
}

std::uint64_t MqttBindings::RowTraits::hash(const Key& key) {
  return hash_pair({key.first, key.second});
}

void MqttBindings::add(const Pointer& binding) {
  const RowTraits::Key key = RowTraits::key(*binding);
  if (key.second.empty()) return;
  const Row* known = rows_.find(key);
  Row row = known != nullptr ? *known : Row{singles_.find_shared(key), {}};
  if (!row.first) return singles_.put(binding);
  if (singles_.erase(key)) row.bindings.put(row.first);
  row.bindings.put(binding);
  rows_.put(std::move(row));
}

void MqttBindings::remove(const Pointer& binding) {
  const RowTraits::Key key = RowTraits::key(*binding);
  if (key.second.empty() || singles_.erase(key)) return;
  Row row = *rows_.find(key);
  row.bindings.erase(key_of(*binding));
  if (row.bindings.empty())
    rows_.erase(key);
  else
    rows_.put(std::move(row));
}

std::vector<MqttBindings::Pointer> MqttBindings::of(std::string_view vhost,
                                                    std::string_view queue) const {
  if (Pointer single = singles_.find_shared({vhost, queue})) return {std::move(single)};
  const Row* row = rows_.find({vhost, queue});
  if (row == nullptr) return {};
  const auto less = [](const auto& a, const auto& b) { return key_of(a) < key_of(b); };
  std::vector<Pointer> found;
  for (const BindingInfo* binding : row->bindings.sorted(less))
    found.push_back(row->bindings.find_shared(key_of(*binding)));
  return found;
}

void MqttBindings::visit(std::string_view vhost, std::string_view queue,
                         const std::function<void(const BindingInfo&)>& visitor) const {
  if (const BindingInfo* single = singles_.find({vhost, queue})) return visitor(*single);
  if (const Row* row = rows_.find({vhost, queue})) row->bindings.for_each(visitor);
}

bool MqttBindings::contains(const BindingInfo& binding) const {
  const RowTraits::Key key = RowTraits::key(binding);
  if (const BindingInfo* single = singles_.find(key)) return key_of(*single) == key_of(binding);
  const Row* row = rows_.find(key);
  return row != nullptr && row->bindings.find(key_of(binding)) != nullptr;
}

}  // namespace warren::catalog
