// The verbs of rabbitmq-queues that move copies and leaders, as changes.h lists them.
#pragma once

#include "broker/ctl/options.h"

namespace warren::ctl {

int add_member(const Options& options);
int delete_member(const Options& options);
int grow(const Options& options);
int shrink(const Options& options);
int transfer_leadership(const Options& options);
int rebalance(const Options& options);

}  // namespace warren::ctl
