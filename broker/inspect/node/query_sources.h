// QuerySources: the parts of this node that queries are answered from. Any thread.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "broker/cluster/membership/node_status.h"
#include "broker/inspect/ages/age_limits.h"
#include "broker/inspect/node/health_view.h"
#include "broker/inspect/node/links/link_board.h"
#include "broker/inspect/node/local_node.h"
#include "broker/inspect/security_report.h"
#include "broker/inspect/survey.h"

namespace warren::inspect {

// All of them outlive the queries.
struct QuerySources {
  const std::string& node_name;
  const cluster::NodeStatus& status;
  const HealthView& health;
  LocalNode& local;
  std::function<SecurityReport()> check_security;
  std::function<DiskWaits()> disk_waits;
  std::function<std::vector<AuthOutage>()> auth_outages;
  std::function<std::vector<NodeNotice>()> notices;
  AgeLimits age_limits;
  std::function<void()> reset_history;
  LinkBoard* links = nullptr;
};

// Receives the encoded answer to a query, once, on any thread.
using QueryDone = std::function<void(std::string)>;

}  // namespace warren::inspect
