// BatchCompressor: decides which of a session's batches are worth an attempt to compress them
// (decision 0024). A part of SessionCommands; pure.
#pragma once

#include <cstddef>
#include <map>
#include <span>

#include "broker/base/bytes.h"
#include "broker/queue/client_command.h"

namespace warren::queue_group {

class BatchCompressor {
 public:
  void enable() { enabled_ = true; }
  // Returns `batch`, which is the encoding of `commands`, either compressed or unchanged.
  Bytes process(Bytes batch, std::span<const queue::ClientCommand> commands);

 private:
  struct BackOff {
    std::size_t failures = 0;      // consecutive attempts that saved too little
    std::size_t failed_bytes = 0;  // the size of the last one
    std::size_t skip_bytes = 0;    // left until the next attempt
  };

  static Bytes attempt(Bytes batch, BackOff& back_off);

  bool enabled_ = false;
  BackOff back_off_;
  // A stream whose batches do not shrink suspends only its own compression.
  std::map<QueueId, BackOff> streams_;
};

}  // namespace warren::queue_group
