// The defaults and checks of TlsSettings that depend on several keys, and their display. Pure: any
// thread.
#pragma once

#include <map>
#include <string>

#include "broker/config/entry.h"
#include "broker/config/settings.h"

namespace warren::config {

// REQUIRES: `entries` have been assigned.
void complete_tls_listeners(Settings& settings, const Entries& entries, Report& report);

// Adds the effective settings by key, with passwords masked.
void show_tls_listeners(const TlsSettings& tls, std::map<std::string, std::string>& shown);

}  // namespace warren::config
