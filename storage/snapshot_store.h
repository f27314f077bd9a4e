// Snapshots of the groups' state machines: a set of parts (key, octets), of which a new snapshot
// writes only those that changed. Staged in chunks beside the running log, switched in by one
// WriteBatch. Reader: what a restart or a follower needs, pinned. Install: the other end of that.
// All on the group's reactor but SnapshotReader, which any one thread may use. Design §2.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "raft/types.h"
#include "storage/committer.h"
#include "storage/database.h"
#include "storage/group_log.h"

namespace warren::storage {

struct SnapshotPart {
  std::string key;
  std::string octets;
  bool operator==(const SnapshotPart&) const = default;
};

// Writes one snapshot. Dropped before commit(): as if never begun. One at a time for a group.
class SnapshotWriter {
 public:
  SnapshotWriter(Database& database, Committer& committer, Post post, raft::GroupId group);
  ~SnapshotWriter();
  void put(std::string_view key, std::string bytes);
  void erase(std::string_view key);
  // Bytes handed over and not yet durable: pause above some megabytes.
  std::uint64_t in_flight() const;
  // `done` comes on the reactor when the snapshot is the durable one. Nothing may follow.
  void commit(const raft::SnapshotMeta& meta, std::function<void()> done);

 private:
  struct Impl;
  std::unique_ptr<Impl> impl_;
};

// A group's durable snapshot as of one moment. It keeps the files of all groups until it is
// dropped.
class SnapshotReader {
 public:
  // Nothing: the group has no snapshot.
  static std::unique_ptr<SnapshotReader> open(Database& database, raft::GroupId group);
  ~SnapshotReader();
  const raft::SnapshotMeta& meta() const;
  // The next parts in order of key, at least one; empty: all read, or error() is set.
  std::vector<SnapshotPart> next_parts(std::size_t max_bytes);
  const std::string& error() const;

 private:
  SnapshotReader();
  struct Impl;
  std::unique_ptr<Impl> impl_;
};

// One part of the group's durable snapshot. Nothing if it is missing or damaged. Any thread.
std::optional<std::string> read_snapshot_part(Database& database, raft::GroupId group,
                                              std::string_view key);

std::set<std::string> snapshot_part_keys(Database& database, raft::GroupId group);

// Takes the parts of a snapshot streamed by the leader, and switches to them and to the staged
// entries (entry_stager.h). Dropped before commit(), it leaves no parts behind.
class SnapshotInstall {
 public:
  // `after`: this replica's durable commit index; entries up to it are its own already.
  SnapshotInstall(GroupLog& log, raft::GroupId group, raft::Index after);
  ~SnapshotInstall();
  void put_part(std::string_view key, std::string_view octets);
  // Calls `then` on the reactor, maybe at once, when the disk has caught up so far that more may be
  // put. Always calls it, this object dropped or not. One at a time.
  void when_room(std::function<void()> then);
  // Replaces machine and log; the log then starts empty at meta.index + 1. `done` comes on the
  // reactor, after the GroupLog has turned to it. A snapshot that ends at or below `after`
  // replaces only the machine.
  void commit(const raft::SnapshotMeta& meta, std::function<void()> done);

 private:
  struct Impl;
  std::unique_ptr<Impl> impl_;
};

}  // namespace warren::storage
