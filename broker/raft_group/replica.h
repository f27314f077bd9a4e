// Replica: what one group holds on this node, and its leader while the node leads. The catalog and
// the groups of queues implement it; Group drives it. On the group's reactor.
#pragma once

#include <functional>

#include "broker/base/clock.h"
#include "broker/base/result.h"
#include "broker/raft_group/group_state.h"
#include "broker/raft_group/group_store.h"
#include "broker/raft_group/index_ranges.h"
#include "broker/session/messages.h"

namespace warren::raft_group {

class Replica {
 public:
  virtual ~Replica() = default;

  virtual GroupState& state() = 0;
  // Begins with an empty state, which `load` fills from the durable snapshot.
  virtual Result<void> restore(const std::function<Result<void>(GroupState&)>& load) = 0;
  // An error: this program cannot read the entry.
  virtual Result<void> apply(const raft::Entry& entry) = 0;
  // Once after each run of apply(). Adds the entries that the state has stopped naming. True: a
  // snapshot would free something.
  virtual bool on_applied(BootTime now, IndexRanges& dead) = 0;

  // Entries that the state names outlive the snapshot that covers them.
  virtual bool names(EntryIndex) const { return false; }
  virtual void for_each_named(EntryIndex /*through*/,
                              const std::function<void(EntryIndex)>&) const {}
  virtual EntryReader reader() { return nullptr; }

  // The no-op of `term` is applied. `begin`: the group's time now.
  virtual void lead(Term term, Stamp begin, BootTime now) = 0;
  virtual bool leads() const = 0;

  // REQUIRES: leads().
  virtual void end(NodeId hint) = 0;
  virtual void on_message(session::ToHost message, BootTime now) = 0;
  virtual void on_lost(NodeId node, BootTime now) = 0;  // the streams of all its sessions
  virtual bool act(BootTime now) = 0;                   // true: more is due at once
  virtual BootTime next_deadline() const = 0;           // of act() without any input
};

}  // namespace warren::raft_group
