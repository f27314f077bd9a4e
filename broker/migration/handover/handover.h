// Handover: moves the source's federation links and shovels to the destination. Each of them ends
// up running only there, or is reported as an omission. One thread; calls block.
// docs/migrate/federation.md.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "broker/migration/checkpoint.h"
#include "broker/migration/handover/context.h"
#include "broker/migration/handover/federation_handover.h"
#include "broker/migration/handover/shovel_handover.h"

namespace warren::migration {

// Sends only GET requests, and needs nothing to be imported. It cannot know whether the destination
// can reach another broker.
Outcome<HandoverPlan> plan_handover(const HandoverSide& source, const HandoverSide& destination,
                                    const std::vector<std::string>& vhosts);

class Handover {
 public:
  // Both sides' APIs and inventories, and `checkpoint`, must outlive this.
  Handover(const HandoverSide& source, const HandoverSide& destination, Checkpoint& checkpoint,
           HandoverReporter reporter);
  Handover(const Handover&) = delete;
  Handover& operator=(const Handover&) = delete;

  // Restores a max-connections that a killed run has left at 0, so it must precede every AMQP
  // connection. Returns whether the source's definitions have changed.
  Outcome<bool> recover() { return links_.recover(); }
  // Removes the parameters that an import must not store from a result of movable(). The first call
  // sets the vhosts. The functions below require that the rest has been imported.
  void take_parameters(json::object& definitions);

  // Starts the shovels that read the destination's own exchanges, which must precede everything
  // that publishes there. cut_over() includes it.
  Outcome<> prepare() { return shovels_.start_followers(); }
  Outcome<> cut_over();
  // Moves the shovels that are new or had a backlog. Call it regularly after cut_over().
  Outcome<> poll() { return shovels_.has_work() ? shovels_.run() : Outcome<>(); }
  // Stops the shovels that the source's publishers needed, and reports all that still runs there.
  // Returns whether it has stopped a shovel, whose last messages may be in the source's queues.
  Outcome<bool> finish(bool source_has_clients);

  // For list_clients(): a migration must not wait for the source's own shovels to leave.
  const std::set<std::string>& own_clients() const { return shovels_.own_clients(); }

 private:
  HandoverContext context_;
  FederationHandover links_;
  ShovelHandover shovels_{context_};
};

}  // namespace warren::migration
