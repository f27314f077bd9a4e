// Where a routed message goes, and how far a large one has come on its way there. Plain values.
#pragma once

#include <algorithm>
#include <boost/container/small_vector.hpp>
#include <cstdint>
#include <vector>

#include "broker/base/bytes.h"
#include "broker/base/ids.h"
#include "broker/peers/direct_reply.h"
#include "broker/queue/client_command.h"
#include "broker/service/delay.h"

namespace warren::service {

// The queues of one group that a message reaches.
struct Target {
  GroupId group;
  boost::container::small_vector<QueueId, 4> queues;
};

// Where a publish goes: to queues, and as a reply to conversations that await it.
struct Destinations {
  boost::container::small_vector<Target, 1> groups;
  std::vector<peers::ReplyAddress> replies;
  Delay delay;         // in the queues
  bool found = false;  // by routing, a history aside; what it found may be gone

  void add(GroupId group, QueueId queue) {
    auto target = std::ranges::find(groups, group, &Target::group);
    if (target == groups.end()) target = groups.insert(target, {group, {}});
    target->queues.push_back(queue);
  }
  bool empty() const { return groups.empty() && replies.empty(); }
};

// A message with a large body on its way in. It is routed by its head, and its body passes through
// in pieces. docs/decisions/0004-large-bodies.md.
struct Upload {
  queue::UploadId id;
  Destinations to;
  PublishTag tag = 0;
  bool returns = false;       // to its publisher, for no queue is there
  std::vector<Bytes> pieces;  // kept here only for a return or a reply
  std::uint64_t octets = 0;   // of all pieces so far
};

}  // namespace warren::service
