// RecordTrimmer: what of one group's old records is still wanted, by the group's durable snapshot.
// A port: storage moves records and knows nothing of what is in them. Used by one thread at a time.
// Design §2.
#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "raft/types.h"

namespace warren::storage {

class SnapshotReader;

class RecordTrimmer {
 public:
  virtual ~RecordTrimmer() = default;
  // How many entries the snapshot names.
  virtual std::size_t size() const = 0;
  // Up to `count` of those below `end`, evenly spread.
  virtual std::vector<raft::Index> sample(std::size_t count, raft::Index end) const = 0;
  // How many octets of a sampled entry are wanted; may_be_sparse goes by what was seen here.
  virtual std::size_t weigh(raft::Index index, std::string_view data) = 0;
  // Cheap, and a guess: false where most of the entry is wanted for sure.
  virtual bool may_be_sparse(raft::Index index) const = 0;
  // The entry's data without what nobody will ask for; what is left reads as before. Nothing: that
  // would save too little, or the entry is not understood.
  virtual std::optional<std::string> trim(raft::Index index, std::string_view data) const = 0;
};

// Null: the snapshot cannot be read, or the group is of a kind that keeps no messages.
using MakeTrimmer = std::function<std::unique_ptr<RecordTrimmer>(raft::GroupId, SnapshotReader&)>;

}  // namespace warren::storage
