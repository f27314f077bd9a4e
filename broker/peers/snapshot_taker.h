// SnapshotTaker: takes the snapshots that other nodes' leaders stream to this one. Any thread.
#pragma once

#include <cstdint>
#include <functional>

#include "proto/raft.pb.h"

namespace warren::peers {

class SnapshotTaker {
 public:
  virtual ~SnapshotTaker() = default;
  // The parts of one stream, in order. `done(true)` asks for the next, or says that the last is
  // installed.
  virtual void take(std::uint64_t stream, proto::SnapshotPart part,
                    std::function<void(bool)> done) = 0;
  virtual void end(std::uint64_t stream) = 0;
};

}  // namespace warren::peers
