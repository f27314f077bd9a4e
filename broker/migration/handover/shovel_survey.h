// Finds the source's shovels that a migration concerns, and decides for each whether the
// destination can take it over, and when the original can stop. It changes neither broker. Calls
// block.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "broker/migration/handover/context.h"
#include "broker/migration/handover/uri_target.h"

namespace warren::migration {

// The evidence that a shovel can stop without a loss once its successor runs.
enum class StopCondition : std::uint8_t {
  none,          // both consume the same queue
  remote_queue,  // another broker shows that its queue is empty
  empty_queue,   // the source lists the queue that would be deleted with the shovel
  manual         // no broker lists its backlog, so only the operator stops it
};

struct SourceShovel {
  std::string title, name;
  json::value row, successor;  // null for a static shovel, and for one of another vhost
  UriTarget from, to;
  std::string queue;  // the name of the one that it consumes, if any
  StopCondition condition = StopCondition::none;
  // It gets only what is published to its own broker, so each broker with publishers needs it.
  bool follows_publishers = false;
  bool feeds_exchange = false;  // it may publish to an exchange of `to.vhost` at the source
  bool is_own_client = false;   // it connects to a migrated vhost of the source over the network
  bool is_starting = false;     // at the source
  bool is_running = false;      // at the source, as far as it reports that
  bool has_successor = false;   // the destination has it already, and has not paused it
  std::string obstacle;         // why it must stay at the source
};

Outcome<std::vector<SourceShovel>> survey_shovels(const HandoverContext& context);

// The item of /api/shovels for a parameter, or null.
json::value shovel_status(const json::value& statuses, const json::value& row);
bool is_connected_shovel(const json::value& status);

}  // namespace warren::migration
