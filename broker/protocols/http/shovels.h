// The addresses under /api/shovels, as RabbitMQ's shovel management plugin has them.
#pragma once

#include "broker/protocols/http/resources.h"

namespace warren::http {

DefinitionHandler get_shovels, get_shovel, delete_shovel, restart_shovel;

}  // namespace warren::http
