// The destinations of a routed message, and the upload progress of a large one. Plain values.
#pragma once

#include <algorithm>
#include <boost/container/small_vector.hpp>
#include <cstdint>
#include <memory>
#include <vector>

#include "broker/base/bytes.h"
#include "broker/base/ids.h"
#include "broker/peers/direct_reply.h"
#include "broker/queue/client_command.h"
#include "broker/queue/preparation.h"
#include "broker/service/publish/delay.h"

namespace warren::service {

// The queues of one group that a message reaches.
struct Target {
  GroupId group;
  boost::container::small_vector<QueueId, 4> queues;
  // Among the targets of the same group. Only a SelectiveRetry makes several.
  std::uint32_t number = 0;
  bool operator==(const Target&) const = default;
};

// Where a publish goes: to queues, and as a reply to channels that await it.
struct Destinations {
  boost::container::small_vector<Target, 1> groups;
  std::vector<peers::ReplyAddress> replies;
  Delay delay;  // in the queues
  // Routing found a destination other than a history. It may be gone, or be a subscription whose
  // filter has rejected the message.
  bool found = false;
  // Of a retained MQTT message. A fenced one has no destinations, and is refused.
  bool is_fenced = false;
  queue::FencingToken fencing_token{};
  // Of a large message that the storage limit refuses. It has no destinations.
  bool is_over_limit = false;
  queue::Preparation preparation{};

  void add(GroupId group, QueueId queue) {
    auto target = std::ranges::find(groups, group, &Target::group);
    if (target == groups.end()) target = groups.insert(target, {group, {}});
    target->queues.push_back(queue);
  }
  bool empty() const { return groups.empty() && replies.empty(); }
};

// A message's membership in a NamedTransaction, or null.
class EnlistedPublish;
using Enlistment = std::shared_ptr<EnlistedPublish>;

// An incoming message with a large body. It is routed by its head, and its body is forwarded in
// pieces. docs/internals/decisions/0004-large-bodies.md.
struct Upload {
  queue::UploadId id;
  Destinations to;
  PublishTag tag = 0;
  bool returns = false;       // unroutable, so it is returned to its publisher
  std::vector<Bytes> pieces;  // kept here only for a return or a reply
  std::uint64_t octets = 0;   // of all pieces so far
  Enlistment enlistment;
  std::vector<GroupId> incomplete = {};  // the groups that were stalled, and lack a piece

  // A publish command uses up its parts, so each target of one group has an upload of its own.
  queue::UploadId id_for(const Target& target) const {
    return queue::upload_of(queue::channel_of(id),
                            static_cast<std::uint32_t>(id.value) + target.number);
  }
};

}  // namespace warren::service
