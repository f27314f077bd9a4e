// KeyOrder: the leader's state of a queue with x-order-key, and the functions that keep it in step
// with the queue. A ready message is *held back* if the cursor has passed it because it waits in
// its key's line, or is parked for its key's owner. Owned by a DispatchQueue; pure.
// docs/internals/decisions/0042-order-by-key.md.
#pragma once

#include <optional>
#include <string>

#include "broker/base/ids.h"
#include "broker/queue/ordering/key_lines.h"
#include "broker/queue/ordering/key_owners.h"

namespace warren::queue {

struct DispatchQueue;
struct QueueRecord;

struct KeyOrder {
  KeyLines lines;
  KeyOwners owners;
  Ordinal held_back_from;  // no message below it is held back

  // False if certainly no message is held back.
  bool holds_back() const { return lines.has_waiting() || owners.has_parked(); }
};

// Call it for each message that the cursor passes, in order. Returns false if the message must wait
// behind another one of its key.
bool join_key_line(DispatchQueue& queue, const QueueRecord& record, Ordinal ordinal);
// The log has removed that message, so the next one of its key may be delivered.
void advance_key_line(DispatchQueue& queue, const QueueRecord& record, Ordinal removed);
// The same after a purge.
void advance_key_lines(DispatchQueue& queue, const QueueRecord& record);
// Offers parked messages again. Returns true if any left the parked ones.
bool resume_parked(DispatchQueue& queue, const QueueRecord& record, KeyOwners::Resume which);

std::optional<Message> oldest_held_back(DispatchQueue& queue, const QueueRecord& record);
// True if the queue has x-order-key, and none of its ready messages can be offered to a consumer.
bool is_all_held_back(const DispatchQueue& queue, const QueueRecord& record);

// For tests: true if the message waits in a line or is parked.
bool waits_for_its_key(const DispatchQueue& queue, const QueueRecord& record, Ordinal ordinal);
// For tests: the first invariant that does not hold, or "". Visits every message.
std::string broken_key_invariant(const DispatchQueue& queue, const QueueRecord& record);

}  // namespace warren::queue
