// RabbitMQ's settings in Erlang's form, as the keys of rabbitmq.conf that mean the same. A setting
// that has no such key keeps its path: "kernel.inet_default_listen_options". Pure: any thread.
#pragma once

#include <string>
#include <string_view>

#include "broker/config/config_files.h"
#include "broker/config/entry.h"

namespace warren::config {

// By its text, or by its name if the text is broken.
bool is_erlang_config(const ConfigFile& file);

// advanced.config, or a rabbitmq.config of the time before rabbitmq.conf.
Entries read_advanced_config(const ConfigFile& file, Report& report);

// The arguments of Erlang's machine: "+P 1000 -rabbit channel_max 4007".
Entries read_erlang_arguments(std::string_view arguments, const std::string& place, Report& report);

// The names in enabled_plugins, each as an entry's key.
Entries read_enabled_plugins(const ConfigFile& file, Report& report);

}  // namespace warren::config
