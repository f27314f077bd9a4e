// The handlers behind those verbs of warrenctl for which RabbitMQ's HTTP API has no address.
#pragma once

#include "broker/protocols/http/resources.h"

namespace warren::http {

// Of the node that is asked: own_node.cpp.
DefinitionHandler get_own_state, get_own_settings, get_own_log;
DefinitionHandler post_log_level, post_resource_limits, post_node_order, post_authenticate;
DefinitionHandler get_own_events;  // events.cpp
// Of its machine: own_host.cpp.
DefinitionHandler get_own_host, get_addresses;

// In any vhost, whatever the administrator's permissions there: any_queue.cpp.
DefinitionHandler delete_any_queue, purge_any_queue, browse_any_queue, delete_super_stream;

}  // namespace warren::http
