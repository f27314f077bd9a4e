// What the machine is told of a message that comes, and of a queue that is sealed. Pure values.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string_view>

#include "broker/base/ids.h"
#include "broker/queue/backup/restored_state.h"
#include "broker/queue/fencing.h"
#include "broker/queue/preparation.h"
#include "broker/queue/state/duplicate_window.h"
#include "broker/queue/state/large_bodies.h"
#include "broker/queue/state/publisher_book.h"
#include "broker/queue/stream/stream_keys.h"

namespace warren::queue {

struct Enqueue {
  MessageId message;
  std::uint32_t size = 0;                // octets of the body
  std::optional<std::uint8_t> priority;  // as its publisher gave it
  Stamp stamp;                           // the entry's
  std::span<const QueueId> queues;       // each once
  UploadKey upload;                      // its parts come before the message's own octets; or none
  std::uint64_t upload_octets = 0;
  std::optional<std::uint64_t> ttl_ms;  // `expiration`; a queue's own may be shorter
  std::uint32_t properties = 0;         // octets
  // Those of `queues` that the leader found full, and that reject what is too much.
  std::span<const QueueId> full = {};
  std::uint64_t delay_ms = 0;  // `x-delay`: ready so much later
  DuplicateKey duplicate;      // a queue that looks for them takes it once
  PublisherSequence sequence;  // every queue takes it once
  const HeaderKeys* headers = nullptr;
  Preparation preparation;  // it waits for a commit, or is one
  const RestoredState* restored = nullptr;
  const ConnectionId* connection = nullptr;  // if it has a fencing token; see StreamIndex
  std::string_view batch;                    // an encoded stream_log::BatchHeader, or empty
  bool names_refusers = false;               // see refusal_bit()
  bool is_committed = false;                 // by a transaction for which the leader has found room

  // A compacted stream stores a batch's records as single messages. The header of a named producer
  // precedes them in their session batch, without a body, so that they are deduplicated alike.
  bool is_announcement() const {
    return !batch.empty() && size == 0 && !upload.upload && restored == nullptr;
  }
};

// What the leader knew when it proposed a seal.
struct SealVerdict {
  bool in_use = false;     // if_unused or if_expired was asked, and does not hold
  std::uint64_t held = 0;  // handed out and not being settled: not ready
};

}  // namespace warren::queue
