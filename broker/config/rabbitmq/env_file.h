// Parses rabbitmq-env.conf, which RabbitMQ runs in a shell. Supports assignments with quotes,
// $NAME, ${NAME:-default} and $(hostname), and executes nothing. Pure, except that it reads the
// host name.
#pragma once

#include "broker/config/entry.h"
#include "broker/config/sources/config_files.h"

namespace warren::config {

// Returns one entry per variable. Anything that needs a shell is reported as a problem.
Entries read_env_file(const ConfigFile& file, Environment environment, Report& report);

}  // namespace warren::config
