// RetryToken: which queues have refused a message and which have accepted it, and therefore where
// its retry goes. The publisher keeps it (amqp_codec/retry_frames.h), so it is valid on any node.
// Pure: any thread.
//
//   u32 number of refusing queues | u64 key of each refusing queue | u64 key of each accepting one
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "broker/service/publish/destinations.h"

namespace warren::service {

// A hash of the queue's name. Unlike its id, it means the same in another cluster.
using QueueKey = std::uint64_t;
using KeyOfQueue = std::function<QueueKey(QueueId)>;

struct RetryToken {
  std::vector<QueueKey> refused, accepted;  // sorted

  // Returns nothing if the bytes are malformed. No bytes are an empty token.
  static std::optional<RetryToken> decode(std::string_view bytes);
  // Empty if no queue has accepted the message: its retry is then an ordinary publish.
  std::string encode() const;

  // Records the outcome of a command. `refusers` is a set of queue::refusal_bit().
  void add(const Target& target, std::uint64_t refusers, const KeyOfQueue& key_of);
  // Call after add().
  void sort();

  // Removes the queues that the retry must not reach. It normally goes only to those that refused.
  // If the route lacks one of them, another queue may have taken its place, as behind a random or
  // a hashing exchange. The retry then goes to every queue that does not have the message.
  void narrow(Destinations& to, const KeyOfQueue& key_of) const;
};

// Whether the outcome of each target's command can tell all its queues apart.
bool has_distinct_refusal_bits(const Destinations& to);
// Splits the targets until that holds.
void split_by_refusal_bit(Destinations& to);

}  // namespace warren::service
