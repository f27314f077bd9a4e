// Copies the committed offsets of Kafka's groups from one Warren to another. Calls block.
#pragma once

#include <functional>
#include <map>
#include <string>

#include "broker/migration/api.h"
#include "broker/migration/streams/stream_ends.h"

namespace warren::migration {

struct GroupOffsetsJob {
  const Api& source;
  const Api& destination;
  std::string vhost;
  std::map<std::string, StreamJob*> streams;  // by name; offsets in others are ignored
  // An offset in that stream may be missing, and a later call may still copy it.
  std::function<void(const std::string& stream, const std::string& reason)> on_failed;
};

// No offset is stored beyond the copied records, so call it after the streams' passes.
void copy_group_offsets(const GroupOffsetsJob& job);

}  // namespace warren::migration
