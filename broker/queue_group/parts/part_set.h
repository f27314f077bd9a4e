// PartSet: the replicated parts of one queue group. It finds the part that a command, a query or a
// snapshot's key belongs to. Owned by a QueueState; pure.
#pragma once

#include <map>
#include <memory>
#include <span>
#include <string_view>
#include <vector>

#include "broker/queue_group/parts/part_type.h"
#include "broker/queue_group/parts/replicated_part.h"

namespace warren::queue_group {

using ChangesByPart = std::map<queue::PartId, PartChanges>;

class PartSet {
 public:
  struct Member {
    PartType type;
    std::unique_ptr<ReplicatedPart> part;
  };

  // REQUIRES: the types are valid, and share no id, key prefix or encoding.
  PartSet(const PartTypes& types, const PartHost& host);

  // False for the keys of the group itself and its queues.
  static bool is_part_key(std::string_view key);

  std::span<const Member> members() const { return members_; }  // in the order of their ids
  // Both return null if this node has no such part.
  const Member* find(queue::PartId id) const;
  const Member* owner_of(std::string_view key) const;
  // Whether a leader with this catalog may propose the command.
  bool admits(const queue::PartCommand& command, const catalog::Snapshot& catalog) const;

  std::unique_ptr<queue::StreamIndex> make_index(queue::QueueRecord& record,
                                                 queue::BodyReferences& bodies);
  void end_session(SessionId session, Stamp now, ChangesByPart& changes);
  void remove_queue(QueueId queue, ChangesByPart& changes);

 private:
  std::vector<Member> members_;
};

}  // namespace warren::queue_group
