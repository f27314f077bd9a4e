// Connects the HTTP API to the parts of this node.
#pragma once

#include <memory>

#include "broker/auth_backends/configured_backends.h"
#include "broker/protocols/http/context.h"
#include "broker/runtime/scheduler.h"

namespace warren {

namespace auth_backends {
class TrustStore;
}
class Health;
class NodeDefinitions;
class NodeInspector;

// All of them outlive the context.
struct HttpContextParts {
  const config::Settings& settings;
  const auth_backends::LoginChains& login_chains;
  NodeDefinitions& definitions;
  NodeInspector& inspector;
  const Health& health;
  http::NodeControl& control;
  runtime::Scheduler& background;                          // runs work that would delay clients
  std::shared_ptr<auth_backends::TrustStore> trust_store;  // may be null
};

std::unique_ptr<http::Context> make_http_context(const HttpContextParts& parts);

}  // namespace warren
