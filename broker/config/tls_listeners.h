// The defaults and checks of TlsSettings that depend on several keys, and their display. Pure: any
// thread.
#pragma once

#include <map>
#include <string>

#include "broker/config/entry.h"
#include "broker/config/settings.h"

namespace warren::config {

inline constexpr std::string_view no_trusted_proxies =
    "proxy_protocol needs the addresses of the proxies, or any client could claim any address: "
    "add a line such as warren.trusted_proxies.1 = 10.0.0.0/24";

// The prefix of the keys of a plugin's TLS options.
std::string tls_prefix_of(const Plugin& plugin);

// REQUIRES: `entries` have been assigned, and the plugins' listeners are complete.
void complete_tls_listeners(Settings& settings, const Entries& entries, Report& report);

// Adds the effective settings by key, with passwords masked.
void show_tls_listeners(const Settings& settings, std::map<std::string, std::string>& shown);

}  // namespace warren::config
