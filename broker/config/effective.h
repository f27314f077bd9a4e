// The settings that a node runs with, as keys and values for people to read. Pure: any thread.
#pragma once

#include <map>
#include <string>

#include "broker/config/settings.h"

namespace warren::config {

// By key. Passwords and secrets that are set read "********".
std::map<std::string, std::string> effective_settings(const Settings& settings);

}  // namespace warren::config
