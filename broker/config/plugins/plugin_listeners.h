// The defaults and checks of PluginListeners that depend on several keys, and their display. TLS
// options are in tls_listeners.h. Pure: any thread.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "broker/config/entry.h"
#include "broker/config/settings.h"

namespace warren::config {

// Disabled plugins get their ports too, because they can be enabled while the node runs.
// REQUIRES: all entries have been assigned.
void complete_plugin_listeners(Settings& settings, const Entries& entries, Report& report);

// Returns why the plugin cannot be enabled with these settings, or an empty string.
std::string plugin_problem(const Settings& settings, const Plugin& plugin);

enum class Transport : bool { tcp, tls };

// Where the plugin's clients are told to connect. Unset if it has no listener of that kind.
std::optional<Endpoint> advertised_address(const Settings& settings, const Plugin& plugin,
                                           Transport transport);

struct AdvertisedListener {
  std::string name;
  Endpoint bound, address;
};
// For a plugin that advertises each listener: where the clients of each are told to connect.
std::vector<AdvertisedListener> advertised_listeners(const Settings& settings, const Plugin& plugin,
                                                     Transport transport);

// Adds the effective settings by key.
void show_plugin_listeners(const Settings& settings, const Plugin& plugin,
                           std::map<std::string, std::string>& shown);

}  // namespace warren::config
