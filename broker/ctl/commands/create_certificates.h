// create_certificates: writes private CAs, certificates and their settings. It contacts no node.
#pragma once

#include "broker/ctl/command.h"

namespace warren::ctl {

std::span<const Command> authority_commands();

}  // namespace warren::ctl
