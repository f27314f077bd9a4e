// What a node is called, and whom it asks for its cluster: cluster_formation.* as `nodes` and
// `seeds`. Settings under which nodes that are meant as one cluster would each serve alone are
// problems. Pure but for the host's name.
#pragma once

#include <string>

#include "broker/config/entry.h"
#include "broker/config/settings.h"

namespace warren::config {

// `rabbitmq_host`: what RabbitMQ would call this host.
void name_node(Settings& settings, const std::string& rabbitmq_host);

// REQUIRES: the node has its name. `entries`: as they were written.
void plan_discovery(Settings& settings, const Entries& entries, Report& report);

}  // namespace warren::config
