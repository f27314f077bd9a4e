// MoveTable: what a group knows about those of its queues that are leaving it, or have come from
// another group. Replicated state at feature level 4, owned by a Machine; pure.
// docs/internals/decisions/0040-moving-a-queue.md.
#pragma once

#include <map>
#include <vector>

#include "broker/base/codec.h"
#include "broker/base/ids.h"
#include "broker/queue/client_command.h"
#include "broker/queue/effects.h"
#include "broker/queue/state/queue_table.h"

namespace warren::queue {

class MoveTable {
 public:
  explicit MoveTable(const QueueTable& queues) : queues_(queues) {}

  // Applies pause, drained, busy, resume or claimed. The outcome is queue_gone for a queue that is
  // sealed or absent.
  Outcome apply(const MoveStep& step, SessionId session, Effects& effects);
  void on_arrived(QueueId queue, std::vector<SessionId> sessions, Term seniority_base);
  // The queue no longer waits for that session.
  void on_lapsed(SessionId session, QueueId queue, Effects& effects);
  // No queue waits for that node's incarnations up to this one.
  void on_ended(SessionId ended, Effects& effects);
  void erase(QueueId queue);

  // The queues that deliver to no consumer because of a switch, with the epoch of that switch.
  const std::map<QueueId, CatalogIndex>& paused() const { return paused_; }
  // The queues that have arrived and deliver nothing yet, with the sessions that have yet to claim
  // their consumers and messages.
  const std::map<QueueId, std::vector<SessionId>>& unclaimed() const { return unclaimed_; }
  // It is added to the term in a new consumer's Seniority, so that the consumers which came with
  // the queue stay ahead. Terms of different groups cannot be compared.
  Term seniority_base(QueueId queue) const;

  bool empty() const { return paused_.empty() && seniority_bases_.empty(); }
  void encode(ByteWriter& out) const;
  // Returns false if malformed. REQUIRES: empty().
  bool decode(ByteReader& in);

 private:
  const QueueTable& queues_;
  std::map<QueueId, CatalogIndex> paused_;
  std::map<QueueId, std::vector<SessionId>> unclaimed_;  // no list is empty
  std::map<QueueId, Term> seniority_bases_;              // of every queue that has arrived
};

}  // namespace warren::queue
