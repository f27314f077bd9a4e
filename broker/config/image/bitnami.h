// Translates the variables and directories of Bitnami's RabbitMQ image. Only Warren's image reads
// them, because applications use some of the same names. Reads files. Any thread.
#pragma once

#include <string>
#include <vector>

#include "broker/config/entry.h"
#include "broker/config/image/volumes.h"
#include "broker/config/rabbitmq/rabbitmq_variables.h"
#include "broker/config/settings.h"

namespace warren::config {

struct BitnamiSettings {
  Entries entries;  // fallbacks: files and the official image's variables override them
  Entries plugins;
  std::vector<std::string> directories;  // of configuration files; a later one overrides
  bool keeps_default_user = false;       // see ImageFacts
  bool restricts_guest = false;  // Bitnami's image would not let it connect from other hosts
};

// Removes Bitnami's variables from `variables`, or gives them the official image's names.
BitnamiSettings read_bitnami_settings(RabbitmqVariables& variables, const Volumes& volumes,
                                      bool started_by_script, Report& report);

// Keeps the first user on loopback if it has Bitnami's well-known password by default, unless a
// setting says where that user may log in. `entries` are those that `settings` was made from.
void restrict_bitnami_login(Settings& settings, const Entries& entries, const Report& report);

}  // namespace warren::config
