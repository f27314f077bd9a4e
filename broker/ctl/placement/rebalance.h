// The command rebalance, which is also post_upgrade. The node makes the plan and starts its steps.
// The command shows them, and waits for them. docs/operate/rebalance.md
#pragma once

#include "broker/ctl/options.h"

namespace warren::ctl {

int rebalance(const Options& options);

}  // namespace warren::ctl
