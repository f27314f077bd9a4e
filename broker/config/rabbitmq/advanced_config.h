// Translates RabbitMQ's settings in Erlang syntax to the equivalent keys of rabbitmq.conf. A
// setting without such a key keeps its path: "kernel.inet_default_listen_options". Pure: any
// thread.
#pragma once

#include <string>
#include <string_view>

#include "broker/config/entry.h"
#include "broker/config/sources/config_files.h"

namespace warren::config {

// Decides by the file's contents, or by its name if it cannot be parsed.
bool is_erlang_config(const ConfigFile& file);

// Reads advanced.config, or a rabbitmq.config that predates rabbitmq.conf.
Entries read_advanced_config(const ConfigFile& file, Report& report);

// Reads arguments of the Erlang VM: "+P 1000 -rabbit channel_max 4007".
Entries read_erlang_arguments(std::string_view arguments, const std::string& place, Report& report);

// The names in enabled_plugins, each as an entry's key.
Entries read_enabled_plugins(const ConfigFile& file, Report& report);

}  // namespace warren::config
