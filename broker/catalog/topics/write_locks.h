// The locks that concern the writes of all protocols to one stream during a restore. They have no
// vhost, and the stream's id in their names, so they do not apply to a later stream. Pure.
// docs/internals/decisions/0063-leader-epochs.md.
#pragma once

#include <charconv>
#include <string>

#include "broker/catalog/arguments.h"
#include "broker/catalog/topics/leader_epochs.h"

namespace warren::catalog {

// Says that the restore gives permits, which a warrenctl or a node of release 0.5 does not.
inline RestoreLock permit_promise(const std::string& journal) {
  return {"", journal, journal};
}

// Lets a stream take new messages although its name is locked.
inline RestoreLock write_permit(QueueId stream, const std::string& journal) {
  return {"", "+" + std::to_string(stream.value), journal};
}

// True while a new message would take the offset of one that is still to be restored.
inline bool awaits_restored_rows(const Snapshot& catalog, QueueId stream) {
  const auto& locks = catalog.topics().epochs.locks;
  if (locks.empty()) return false;
  const QueueInfo* info = catalog.queue(stream);
  const RestoreLock* lock = info != nullptr ? locks.find({info->vhost, info->name}) : nullptr;
  return lock != nullptr && is_stream(info->arguments) &&
         is_being_restored(catalog, "", lock->journal) &&
         !is_being_restored(catalog, "", write_permit(stream, "").name);
}

// Stops all writes to a stream that the restore will delete.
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
