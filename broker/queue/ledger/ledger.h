// Ledger: accounts for every message of one queue, so that
//
//   opening + received = present + acknowledged + removed
//
// A stream counts records. A closed ledger, as below feature level 6, counts nothing. Replicated
// state, owned by a QueueRecord; pure. docs/internals/decisions/0071-ledgers.md.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <string_view>
#include <utility>

#include "broker/base/codec.h"
#include "broker/base/ids.h"
#include "broker/base/lazy.h"

namespace warren::queue {

// Identifies a virtual host in a group's state: see catalog::key_of(). 0: none.
using VhostKey = Strong<struct VhostKeyTag, std::uint64_t>;

// Why a message left its queue. The numbers are stored in snapshots.
enum class Removal : std::uint8_t {
  acknowledged = 0,  // also automatically, on delivery
  // In a queue without a dead-letter exchange.
  rejected = 1,
  expired = 2,
  max_length = 3,
  delivery_limit = 4,
  // The same causes, in a queue with one.
  dead_lettered_rejected = 5,
  dead_lettered_expired = 6,
  dead_lettered_max_length = 7,
  dead_lettered_delivery_limit = 8,
  purged = 9,
  deleted = 10,  // by an operator, or by a client that trims a stream
  moved = 11,    // by an operator, to another queue
  retention = 12,
  compaction = 13,
  rolled_back = 14,  // a prepared message, or the records of an aborted transaction
  undecided = 15,    // a prepared message whose time for a decision has ended
  duplicate = 16,    // a prepared message that was a duplicate when it was committed
  damaged = 17,      // its body no longer exists
  queue_deleted = 18,
};
inline constexpr std::size_t removal_count = std::to_underlying(Removal::queue_deleted) + 1;

constexpr bool is_dead_lettered(Removal reason) {
  return reason >= Removal::dead_lettered_rejected &&
         reason <= Removal::dead_lettered_delivery_limit;
}
// A dead-lettered message has the name of its cause, such as "expired".
std::string_view name_of(Removal reason);

// What a ledger counts outside its balance. The numbers are stored in snapshots.
enum class Incident : std::uint8_t {
  refused = 0,             // the publisher was told that the queue did not take its message
  duplicate = 1,           // confirmed, but not stored again
  dead_letter_lost = 2,    // it reached no queue
  dead_letter_purged = 3,  // while it waited for a queue
};
inline constexpr std::size_t incident_count = std::to_underlying(Incident::dead_letter_purged) + 1;

class Ledger {
 public:
  // Does nothing if it is open already. REQUIRES: feature level 6.
  void open(VhostKey vhost, std::uint64_t present);
  bool is_open() const { return bool(vhost_); }
  VhostKey vhost() const { return vhost_; }

  void receive(std::uint64_t messages) { received_ += messages; }
  // Only for the functions in removals.h.
  void remove(Removal reason, std::uint64_t messages) {
    if (reason == Removal::acknowledged)
      acknowledged_ += messages;
    else if (is_open() && messages > 0)
      rare_.edit().removed[std::to_underlying(reason)] += messages;
  }
  void note(Incident incident, std::uint64_t messages = 1) {
    if (is_open() && messages > 0) rare_.edit().incidents[std::to_underlying(incident)] += messages;
  }

  // REQUIRES, for the rest: is_open().
  std::uint64_t opening() const { return rare_->opening; }
  std::uint64_t received() const { return received_; }
  std::uint64_t count(Removal reason) const {
    return reason == Removal::acknowledged ? acknowledged_
                                           : rare_->removed[std::to_underlying(reason)];
  }
  std::uint64_t count(Incident incident) const {
    return rare_->incidents[std::to_underlying(incident)];
  }
  // How many messages the queue must have.
  std::uint64_t balance() const;

  void encode(ByteWriter& out) const;
  // Returns false if malformed.
  bool decode(ByteReader& in);

 private:
  // Most queues have none of these.
  struct Rare {
    std::uint64_t opening = 0;
    std::array<std::uint64_t, removal_count> removed{};
    std::array<std::uint64_t, incident_count> incidents{};
  };

  VhostKey vhost_;
  std::uint64_t received_ = 0;
  std::uint64_t acknowledged_ = 0;
  Lazy<Rare> rare_;
};

}  // namespace warren::queue
