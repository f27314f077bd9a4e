// Replica: one group's state machine on this node, and its leader logic while the node leads. The
// catalog and the queue groups implement it; Group drives it. On the group's reactor.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>

#include "broker/base/clock.h"
#include "broker/base/result.h"
#include "broker/queue/recovery/absence.h"
#include "broker/raft_group/group_state.h"
#include "broker/raft_group/group_store.h"
#include "broker/raft_group/index_ranges.h"
#include "broker/session/messages.h"

namespace warren::raft_group {

class Replica {
 public:
  virtual ~Replica() = default;

  virtual GroupState& state() = 0;
  // Returns an empty state, which any one thread may fill.
  virtual std::unique_ptr<GroupState> make_state() const = 0;
  // Returns the former state, which any thread may destroy. REQUIRES: make_state() has made it.
  virtual std::unique_ptr<GroupState> replace_state(std::unique_ptr<GroupState> state) = 0;
  // Fails if this version cannot read the entry.
  virtual Result<void> apply(const raft::Entry& entry) = 0;
  // Called once after each series of apply() calls. Adds the entries that the state no longer
  // references to `dead`. Returns true if a snapshot would free space.
  virtual bool on_applied(BootTime now, IndexRanges& dead) = 0;

  // True if the state references the entry. Such entries are kept even after a snapshot covers
  // them.
  virtual bool names(EntryIndex) const { return false; }
  // Visits those above `after`, in order, until `visit` returns false.
  virtual void for_each_named(EntryIndex /*after*/, const std::function<bool(EntryIndex)>&) const {}
  // How many messages the state lists. A snapshot's size is in proportion to it.
  virtual std::uint64_t stored_messages() const { return 0; }
  // While this is true, a snapshot is written only if another replica or the disk needs one. The
  // entries that the state names then stay readable, even after it has released them.
  virtual bool defers_snapshots() const { return false; }
  virtual EntryReader reader() { return nullptr; }

  // Starts leading once the no-op of `term` is applied. `begin` is the group's current time.
  virtual void lead(Term term, Stamp begin, BootTime now) = 0;
  virtual bool leads() const = 0;

  // REQUIRES, for the following functions: leads().
  virtual void end(NodeId hint) = 0;
  virtual void on_message(session::ToHost message, BootTime now) = 0;
  // The streams of all its sessions have failed.
  virtual void on_lost(NodeId node, BootTime now) = 0;
  // Called repeatedly while some node is absent, and once when none is left.
  virtual void on_absences(const queue::Absences&, BootTime /*now*/) {}
  // A planned transfer of leadership starts when the replica is ready for it, or has had its time.
  virtual void begin_handover() {}
  virtual bool is_ready_for_handover() const { return true; }
  virtual void cancel_handover() {}            // the transfer has failed
  virtual bool act(BootTime now) = 0;          // returns true if more work is ready
  virtual BootTime next_deadline() const = 0;  // when act() must run even without input
};

}  // namespace warren::raft_group
