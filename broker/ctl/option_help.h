// The explanations of the commands' own options, for `help COMMAND`. Pure.
#pragma once

#include <string_view>

namespace warren::ctl {

// `option` is a long name, such as "--if-empty". Returns an empty text if it has no explanation.
std::string_view option_help(std::string_view command, std::string_view option);
// True if the command accepts the option only so that RabbitMQ's scripts keep working.
bool is_ignored_option(std::string_view command, std::string_view option);

}  // namespace warren::ctl
