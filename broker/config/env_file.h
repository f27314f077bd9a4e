// rabbitmq-env.conf, which RabbitMQ gives to a shell. This reads its assignments, with quotes,
// $NAME, ${NAME:-default} and $(hostname), and runs nothing. Pure but for the host's name.
#pragma once

#include "broker/config/config_files.h"
#include "broker/config/entry.h"

namespace warren::config {

// Each variable as an entry. What only a shell could tell is a problem.
Entries read_env_file(const ConfigFile& file, Environment environment, Report& report);

}  // namespace warren::config
