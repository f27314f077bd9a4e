// The lock with which a restore stops all writes to a stream before it deletes it. It has no vhost,
// and the stream's id as its name, so it does not apply to the stream that replaces it. Pure.
#pragma once

#include <charconv>
#include <string>

#include "broker/catalog/topics/leader_epochs.h"

namespace warren::catalog {

inline RestoreLock write_lock(QueueId stream, const std::string& journal) {
  return {"", std::to_string(stream.value), journal};
}

inline bool has_write_lock(const Snapshot& catalog, QueueId stream) {
  return is_being_restored(catalog, "", std::to_string(stream.value));
}

inline bool has_write_lock_in(const Snapshot& catalog, GroupId group) {
  bool found = false;
  catalog.topics().epochs.locks.for_each([&](const RestoreLock& lock) {
    if (found || !lock.vhost.empty()) return;
    QueueId id;
    std::from_chars(lock.name.data(), lock.name.data() + lock.name.size(), id.value);
    const QueueInfo* stream = catalog.queue(id);
    found = stream != nullptr && stream->group == group;
  });
  return found;
}

}  // namespace warren::catalog
