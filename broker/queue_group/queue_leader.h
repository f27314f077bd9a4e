// QueueLeader: one term in which this node leads a group of queues. It gives what the sessions send
// to its parts, and decides the order of their work in a turn. Owned by a QueueReplica; pure: time
// is an argument.
#pragma once

#include <memory>
#include <span>

#include "broker/queue/dispatcher.h"
#include "broker/queue_group/dead_letter_reader.h"
#include "broker/queue_group/entry_builder.h"
#include "broker/queue_group/requests.h"

namespace warren::queue_group {

class QueueLeader {
 public:
  // The no-op of `term` is applied. `begin`: the group's time now.
  QueueLeader(Led group, std::shared_ptr<const catalog::Snapshot> catalog, Term term, Stamp begin,
              BootTime now);

  // The term is over: tells every stream. Nothing may be called after.
  void end(NodeId hint);

  void on_message(session::ToHost message, BootTime now);
  void on_lost(NodeId node, BootTime now);  // the streams of all its sessions
  void on_applied(const QueueApplied& applied, BootTime now);
  // Of Ports::read_entries. Null: the entry is gone.
  void on_contents(EntryIndex entry, std::shared_ptr<const EntryContents> contents);
  void on_letters(std::span<const DeadLetterAnswer> answers, BootTime now);
  Reconciler& reconciler() { return reconciler_; }

  // Decides, proposes and hands out. True: more is due at once.
  bool turn(BootTime now);
  // Sends what was handed out, `left` octets and a message at most, and takes them from it: recent
  // messages, or those that had to be read back. True: more is due at once.
  bool deliver(CameFrom from, BootTime now, std::size_t& left);
  BootTime next_deadline() const;  // of turn() without any input

  const queue::Dispatcher& dispatcher() const { return dispatcher_; }
  const EntryBuilder& entries() const { return entries_; }
  std::size_t streams() const { return streams_.all.size(); }

 private:
  void pump(Streams::Stream& stream, BootTime now);
  void pump_all(BootTime now);
  void forget(SessionId session);
  void detach(Streams::Stream& stream, BootTime now);
  void drop_ended();
  bool surely_leads(BootTime now) const;
  bool hand_out(BootTime now);
  void poll(BootTime now);

  const Led group_;
  const Term term_;
  Streams streams_;
  Contents contents_;
  queue::Dispatcher dispatcher_;
  Reconciler reconciler_;
  EntryBuilder entries_;
  Deliveries deliveries_;
  Readings readings_;
  Requests requests_;
  DeadLetterReader letters_;
  queue::Poll poll_;  // keeps its room from turn to turn
};

}  // namespace warren::queue_group
