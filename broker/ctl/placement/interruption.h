// Tells the operator at Ctrl-C that the cluster continues the work that a command waits for.
#pragma once

#include <string_view>

namespace warren::ctl {

// From this call on, SIGINT prints the line on standard error, and then ends the process as usual.
// Call it once.
void say_when_interrupted(std::string_view line);

}  // namespace warren::ctl
