// /api/global-parameters, and /api/cluster-name, which RabbitMQ stores as one of them.
#pragma once

#include <cstddef>

#include "broker/protocols/http/routes.h"

namespace warren::http {

// With the other server properties, it must fit into the smallest frame of AMQP 0-9-1.
inline constexpr std::size_t max_cluster_name_bytes = 3072;

Handler put_global_parameter;

}  // namespace warren::http
