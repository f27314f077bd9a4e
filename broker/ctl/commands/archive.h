// The commands of the continuous archive.
#pragma once

#include <span>
#include <string>

#include "broker/ctl/command.h"

namespace warren::ctl {

std::span<const Command> archive_commands();

// The lines of archive_status. Empty if there is nothing to tell, or the node does not answer.
std::string archive_summary(const Options& options);

}  // namespace warren::ctl
