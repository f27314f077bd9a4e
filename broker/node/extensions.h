// Extensions: the protocols and authentication back ends that a node has besides the built-in ones.
// A plain value, passed to Node.
#pragma once

#include <functional>
#include <memory>
#include <vector>

#include "broker/auth/backend.h"
#include "broker/net/listener.h"
#include "broker/queue_group/leader/leader_config.h"
#include "broker/service/reactor_contexts.h"
#include "raft/types.h"

namespace warren {

struct ClientProtocol {
  net::ListenerOptions listener;
  // Called once, when the node begins to serve clients.
  std::function<net::ConnectionFactory(const service::ReactorContexts&)> make_factory;
};

struct Extensions {
  std::vector<ClientProtocol> protocols;
  std::vector<std::shared_ptr<auth::Backend>> auth_backends;  // tried after the catalog's users
  // Runs as a part of applying each log entry, so that a test can inject a bug. May be empty.
  std::function<void(GroupId, const raft::Entry&)> observe_entry{};
  queue_group::Observer* leader_observer = nullptr;  // likewise for a leader's work
};

}  // namespace warren
