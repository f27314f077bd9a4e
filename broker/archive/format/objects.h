// The contents of an archive's objects. docs/internals/archive-format.md. Pure.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "broker/base/result.h"
#include "proto/archive.pb.h"
#include "raft/types.h"
#include "storage/read_pool.h"
#include "storage/snapshot_store.h"

namespace warren::archive {

// An object without its trailer. The checksum is computed here, so that a reactor can seal a large
// object cheaply.
class Payload {
 public:
  Payload() = default;
  explicit Payload(std::string bytes);

  void append(const Payload& other);
  std::size_t size() const { return bytes_.size(); }
  // The checksum includes the name, so an object is valid in no other place or archive.
  std::string seal(std::string_view name) &&;

 private:
  std::string bytes_;
  std::uint32_t checksum_ = 0;
};

// Returns the payload, which points into `object`. The error names the object.
Result<std::string_view> unseal(std::string_view name, std::string_view object);
Error damaged_object(std::string_view name, std::string_view reason);

// The entries of a group in (after, through]. If `exact_from` is 0, it has all of them. Otherwise
// it has those that the group's states from that index on name.
struct RunHead {
  raft::GroupId group;
  raft::Index after, through, exact_from;
};
struct Run {
  RunHead head;
  std::vector<raft::Entry> entries;
};

// Leaves out the entries that were not found.
Payload encode_entries(std::span<const storage::ReadEntry> reads);
// Makes a run of what encode_entries() has returned.
void close_run(Payload& entries, const RunHead& head);
Result<std::vector<Run>> decode_runs(std::string_view name, std::string_view object);

Payload encode_parts(std::span<const storage::SnapshotPart> parts);
Result<std::vector<storage::SnapshotPart>> decode_parts(std::string_view name,
                                                        std::string_view object);

Result<proto::ArchiveRecord> decode_record(std::string_view name, std::string_view object);

}  // namespace warren::archive
