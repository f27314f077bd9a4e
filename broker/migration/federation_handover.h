// FederationHandover: at the cutover, stops the source's federation links and starts them at the
// destination, which takes over their backlog upstream. It never starts the links of an upstream
// that the source is not using. Each step can be repeated after an interruption. Calls block.
// docs/internals/decisions/0060-the-life-cycle-of-links.md.
#pragma once

#include <chrono>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "broker/migration/api.h"
#include "broker/migration/broker_inventory.h"
#include "broker/migration/checkpoint.h"

namespace warren::migration {

class FederationHandover {
 public:
  struct Side {
    const Api& api;
    const BrokerInventory& inventory;
  };
  struct Reporter {
    std::function<void(const std::string&)> inform, report_omission;
  };

  // The sides' members and `checkpoint` must outlive this.
  FederationHandover(Side source, Side destination, Checkpoint& checkpoint, Reporter reporter,
                     std::chrono::milliseconds poll_interval = std::chrono::milliseconds(250))
      : source_(source),
        destination_(destination),
        checkpoint_(checkpoint),
        reporter_(std::move(reporter)),
        poll_interval_(poll_interval) {}

  // Restores the source's limits if an earlier run was killed while it had changed them. Returns
  // whether it did.
  Outcome<bool> recover();
  // Removes the upstreams that run() transfers from a result of movable(). An ordinary import
  // would pause them at a Warren, and start them too early at a RabbitMQ.
  void take_upstreams(json::object& definitions);
  // REQUIRES: the destination has the vhost's policies, exchanges, queues and bindings.
  Outcome<> run(const std::string& vhost);
  // A sentence for each upstream that take_upstreams() has found, but run() has not seen.
  std::vector<std::string> late_upstreams() const;

 private:
  // Returns an object for the checkpoint, whose "upstreams" are rows of /api/parameters.
  Outcome<json::object> plan(const std::string& vhost);
  Outcome<std::string> find_obstacle(const std::string& vhost, const json::object& planned);
  Outcome<> leave_at_source(const json::value& upstream, const std::string& why);

  Outcome<> stop_at_source(const std::string& vhost, const json::object& planned);
  Outcome<> start_at_destination(const std::string& vhost, const json::object& planned);
  Outcome<> restore_limits(const std::string& vhost, const json::value& planned) const;

  const Side source_, destination_;
  Checkpoint& checkpoint_;
  const Reporter reporter_;
  const std::chrono::milliseconds poll_interval_;
  std::map<std::string, json::array> policies_;  // the source's that federate, by vhost
  std::set<std::string> taken_, seen_;           // the titles of upstreams
};

}  // namespace warren::migration
