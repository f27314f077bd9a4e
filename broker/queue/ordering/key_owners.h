// KeyOwners: keeps an order key with one consumer that has automatic acks. Such a consumer never
// says when it has processed a message, so the key's next message must go to it too. A message
// whose owner has no credit is parked until it has. Owned by a KeyOrder; pure.
#pragma once

#include <absl/container/btree_map.h>

#include <boost/unordered/unordered_flat_map.hpp>
#include <cstddef>
#include <cstdint>
#include <map>
#include <utility>
#include <vector>

#include "broker/base/ids.h"
#include "broker/queue/dispatch/consumers.h"
#include "broker/queue/index/message_list.h"
#include "broker/queue/order_key.h"

namespace warren::queue {

class KeyOwners {
 public:
  // Each parked message has a line. At this bound, the queue's cursor waits.
  static constexpr std::size_t max_parked = 100'000;

  struct Parked {
    Ordinal ordinal;
    bool is_seen = false;  // a client may have seen it
  };
  enum class Resume : std::uint8_t { without_owner, also_with_credit };

  // Null if the key has no owner, or if that consumer has left.
  ConsumerState* find(OrderKey key, const Consumers& consumers) const;
  // Chooses among the consumers with automatic acks and the priority of `next`. Any leader with the
  // same consumers makes the same choice. REQUIRES: `next` has automatic acks.
  ConsumerState& assign(OrderKey key, const Consumers& consumers, ConsumerState& next);

  void park(const ConsumerState& owner, const Parked& message);
  // Takes out the oldest few messages of each such owner. Some may be checked out by now.
  std::vector<Parked> resume(Resume which, const Consumers& consumers, const MessageList& messages);

  bool has_parked() const { return parked_count_ > 0; }
  bool has_parked(const ConsumerState& owner) const { return parked_.contains(id_of(owner)); }
  bool is_parked(Ordinal ordinal) const;
  bool is_full() const { return parked_count_ >= max_parked; }

 private:
  using Owner = std::pair<SessionId, ConsumerNumber>;

  static Owner id_of(const ConsumerState& state) { return {state.session, state.consumer.number}; }

  // Keys share 65,536 slots, which bounds the memory however many keys there are.
  boost::unordered_flat_map<std::uint16_t, Owner> slots_;
  std::map<Owner, absl::btree_map<Ordinal, bool>> parked_;  // no inner map is empty
  std::size_t parked_count_ = 0;
};

}  // namespace warren::queue
