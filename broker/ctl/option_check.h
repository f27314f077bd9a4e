// Finds the options that a command would accept without acting on them. Pure.
#pragma once

#include <string>
#include <vector>

#include "broker/ctl/command.h"

namespace warren::ctl {

struct OptionCheck {
  std::string refusal;                // empty: the command may run
  std::vector<std::string> warnings;  // about options that are harmless to ignore
};

OptionCheck check_options(const Command& command, const Options& options);

}  // namespace warren::ctl
