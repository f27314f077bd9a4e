// move_from: another broker's definitions and messages come to the one that warrenctl is pointed
// at.
#pragma once

#include "broker/ctl/verbs.h"

namespace warren::ctl {

std::span<const Verb> move_verbs();

}  // namespace warren::ctl
