// HealthView: the node's alarms and readiness, as listings and queries read them. Implemented by
// the node's Health. Any thread.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "broker/cluster/membership/departure.h"
#include "broker/config/plugins/plugin.h"
#include "broker/inspect/listings.h"
#include "broker/service/client_registry.h"

namespace warren::inspect {

// The part of a node that serves clients.
struct FrontEnd {
  service::ClientRegistry clients;
  std::uint32_t connection_limit = 0;
  std::vector<std::string> mechanisms;         // of SASL
  std::vector<const config::Plugin*> plugins;  // the enabled ones
};

// What this node reports to the other nodes.
struct ResourceState {
  bool memory_alarm = false, disk_alarm = false;
  std::uint64_t memory_limit = 0, disk_free_limit = 0;  // bytes
};

class HealthView {
 public:
  virtual ~HealthView() = default;

  // Null before the client listeners are open, if there are none, and once the node stops.
  virtual std::shared_ptr<const FrontEnd> front_end() const = 0;
  // Why clients should not be sent to this node; empty if they may be.
  virtual std::string not_serving_reason() const = 0;
  // The same, except that a drained node counts as healthy.
  virtual std::string unhealthy_reason() const = 0;
  virtual ResourceState resources() const = 0;
  // The resource alarms of all nodes, followed by this node's other alarms.
  virtual std::vector<std::string> alarms() const = 0;
  virtual std::vector<Certificate> certificates() const = 0;
  // Those that expire.
  virtual std::vector<RevocationList> revocation_lists() const = 0;
  virtual cluster::Leaving leaving() const = 0;

  std::vector<const config::Plugin*> plugins() const {
    if (const auto serving = front_end()) return serving->plugins;
    return {};
  }
};

}  // namespace warren::inspect
