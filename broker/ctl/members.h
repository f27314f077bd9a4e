// The verbs for nodes that come and go, as changes.h lists them. docs/cluster.md
#pragma once

#include "broker/ctl/options.h"

namespace warren::ctl {

int join_cluster(const Options& options);
int leave(const Options& options);
int forget_cluster_node(const Options& options);
int force_recovery(const Options& options);
int drain(const Options& options);
int revive(const Options& options);
int await_online_quorum_plus_one(const Options& options);

}  // namespace warren::ctl
