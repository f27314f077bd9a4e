#include "broker/protocols/mqtt/state/mqtt_placement.h"

#include <cstdint>
#include <string>

#include "broker/catalog/placement.h"
#include "broker/routing/stable_hash.h"

namespace warren::mqtt {

MqttSessionKey mqtt_session_key(const catalog::Snapshot& catalog, std::string_view vhost,
                                std::string_view client_id) {
  const catalog::VhostInfo* info = catalog.vhost(vhost);
  return {std::string(vhost), info == nullptr ? CatalogIndex() : info->id, std::string(client_id)};
}

GroupId mqtt_session_group(const catalog::Snapshot& catalog, const MqttSessionKey& key) {
  const std::uint64_t hash = routing::stable_hash(key.client_id, routing::stable_hash(key.vhost));
  return GroupId(1 + static_cast<std::uint32_t>(hash % catalog::bootstrap_group_count(catalog)));
}

}  // namespace warren::mqtt
