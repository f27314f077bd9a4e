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
#include "broker/session/messages.h"
#include "raft/ready.h"

namespace warren::raft_group {

// To the session that the message names, on this node or another.
using Send = std::function<void(GroupId, session::ToClient)>;

class Ports {
 public:
  virtual ~Ports() = default;
  virtual raft::ProposeResult propose(std::shared_ptr<const std::string> entry) = 0;
  virtual void send(session::ToClient message) = 0;
  // They come later, to Replica::reader().
  virtual void read_entries(std::vector<EntryIndex> entries) = 0;
  // A majority has said since that it had no other leader at this time.
  virtual std::optional<BootTime> led_at() const = 0;
};

}  // namespace warren::raft_group
