// Preflight: what a migration will do, and what stands in its way, as far as that can be known
// before it starts. Making it changes neither broker. Calls block.
#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "broker/migration/broker_inventory.h"
#include "broker/migration/migrate.h"
#include "broker/migration/saved/saved_messages.h"

namespace warren::migration {

struct Preflight {
  // Each has full sentences.
  std::vector<std::string> contents, source_changes, kill_risks, notes;
  std::vector<std::string> problems;  // with these, the migration will probably be incomplete
  bool lacks_space = false;           // one of the problems; it prevents the start
  std::uint64_t max_message_bytes = UINT64_MAX;
  std::set<QueueName> shortened_streams;  // see Limits::may_shorten()

  // Also loads the saved messages of the vhosts.
  static Outcome<Preflight> of(const Plan& plan, const BrokerInventory& source,
                               const BrokerInventory& destination, SavedMessages& saved);
  std::vector<std::string> lines() const;
};

}  // namespace warren::migration
