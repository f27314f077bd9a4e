// The wording of changes in the audit log. Pure: any thread.
#pragma once

#include <string>
#include <string_view>

#include "broker/catalog/commands/command.h"

namespace warren::service {

// Quotes within the name are escaped, so that a name cannot imitate the rest of a line.
std::string quoted_name(std::string_view name);

// "queue 'q' in vhost '/'"
std::string name_in_vhost(std::string_view kind, std::string_view name, std::string_view vhost);

// "delete user 'ann'". It contains neither a password hash nor a parameter's value. Empty for
// commands that change no definition.
std::string action_of(const catalog::Command& command);

}  // namespace warren::service
