// Ports: the calls that a leader makes to its group. Group implements them over Raft, and a node's
// local group over a counter. On the group's reactor.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "broker/base/clock.h"
#include "broker/base/ids.h"
#include "broker/raft_group/wall_offset.h"
#include "broker/session/messages.h"
#include "raft/ready.h"

namespace warren::raft_group {

// Sends a message to its session, on this node or another.
using Send = std::function<void(GroupId, session::ToClient)>;

class Ports {
 public:
  virtual ~Ports() = default;
  virtual raft::ProposeResult propose(std::shared_ptr<const std::string> entry) = 0;
  virtual void send(session::ToClient message) = 0;
  // Asynchronous: the entries are passed to Replica::reader() later.
  virtual void read_entries(std::vector<EntryIndex> entries) = 0;
  // For an entry that was read, but cannot be decoded. It is passed to the reader again later.
  virtual void repair_entry(EntryIndex) {}
  // The latest time at which, as a quorum has since confirmed, there was no other leader.
  virtual std::optional<BootTime> led_at() const = 0;
  // Until this time, no later leader redelivers what this one may deliver.
  virtual BootTime lease_ends() const { return never; }
  // Starts a round of heartbeats, whose answers renew the lease and lead to Replica::on_absences().
  virtual void send_heartbeats() {}
  // ReadIndex. `done` may run within the call, or after this leader's term has ended.
  virtual void confirm_lead(const std::function<void(bool)>& done) { done(true); }
  // Zero for a group that reads no wall clock.
  virtual WallOffset wall_offset() const { return {}; }
  // None for a local group, whose time begins at the wall clock.
  virtual const Standstills& standstills() const { return no_standstills; }
  // Repeated crashes between these calls suspend the replica.
  virtual void begin_leader_work() {}
  virtual void end_leader_work() {}
};

}  // namespace warren::raft_group
