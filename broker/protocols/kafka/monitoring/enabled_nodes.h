// Whether a cluster accepts Kafka's clients. Pure: any thread.
#pragma once

#include "broker/catalog/advertised_addresses.h"
#include "broker/catalog/snapshot.h"
#include "broker/config/plugins/kafka/kafka_plugin.h"

namespace warren::kafka {

inline bool is_enabled_on_any_node(const catalog::Snapshot& catalog) {
  bool is_enabled = false;
  catalog.for_each_node([&](const catalog::NodeInfo& node) {
    for (const auto listener :
         {config::kafka_plugin.listener.name, config::kafka_plugin.tls_listener.name})
      is_enabled = is_enabled || catalog::advertised_address(catalog, node.name, listener);
  });
  return is_enabled;
}

}  // namespace warren::kafka
