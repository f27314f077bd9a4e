// FederationHandover: stops the source's federation links and starts them at the destination, which
// takes over their backlog upstream. It puts an upstream back if its links do not start there. The
// checkpoint has all that it removes, so each step can be repeated after a kill. Calls block.
// docs/internals/decisions/0060-the-life-cycle-of-links.md.
#pragma once

#include <map>
#include <set>
#include <string>

#include "broker/migration/checkpoint.h"
#include "broker/migration/handover/context.h"

namespace warren::migration {

class FederationHandover {
 public:
  // Both must outlive this.
  FederationHandover(const HandoverContext& context, Checkpoint& checkpoint)
      : context_(context), checkpoint_(checkpoint) {}

  // Restores the limits that a killed run has left changed. Returns whether the source had any.
  Outcome<bool> recover();
  // Finds the vhosts that federate. Call it before the functions below.
  void load_policies(const json::array& policies);
  // Whether run() is responsible for this parameter.
  bool transfers(const json::value& row) const;

  // Changes neither broker.
  Outcome<> add_to_plan(const std::string& vhost, HandoverPlan& plan) const;
  // With an `exchange_obstacle`, the links stay if one of them is an exchange link.
  // REQUIRES: the destination has the vhost's policies, exchanges, queues and bindings.
  Outcome<> run(const std::string& vhost, const std::string& exchange_obstacle = "");
  // Reports the upstreams that the source has got since run(). Returns the vhosts in which it
  // still has one.
  Outcome<std::set<std::string>> finish();

 private:
  // `saved` is the checkpoint's entry, whose "upstreams" are the source's rows.
  Outcome<> move(const std::string& vhost, json::object saved);
  Outcome<> stop_at_source(const std::string& vhost, json::object& saved);
  Outcome<StartProblems> store_at_destination(const json::object& saved) const;
  Outcome<StartProblems> find_problems(const std::string& vhost, const json::object& saved) const;
  Outcome<> withdraw(const std::string& vhost, json::object saved, const json::array& upstreams);
  Outcome<> put_back(const json::array& upstreams) const;
  void report_left(const json::value& upstream, const std::string& why);

  const HandoverContext& context_;
  Checkpoint& checkpoint_;
  std::map<std::string, json::array> policies_;  // the source's that federate, by vhost
  std::set<std::string> left_;                   // the titles of the reported upstreams
};

}  // namespace warren::migration
