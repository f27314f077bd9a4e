// The lock with which a restore stops all writes to a stream before it deletes it. It has no vhost,
// and the stream's id as its name, so it does not apply to the stream that replaces it. Pure.
#pragma once

#include <string>

#include "broker/catalog/topics/leader_epochs.h"

namespace warren::catalog {

inline RestoreLock write_lock(QueueId stream, const std::string& journal) {
  return {"", std::to_string(stream.value), journal};
}

inline bool has_write_lock(const Snapshot& catalog, QueueId stream) {
  return is_being_restored(catalog, "", std::to_string(stream.value));
}

}  // namespace warren::catalog
