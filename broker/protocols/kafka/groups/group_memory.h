// GroupMemory: counts the memory of the groups that one Raft group hosts, and decides by how much
// a command may increase it. Owned by a GroupTable; pure.
#pragma once

#include <cstddef>
#include <map>
#include <string>

#include "broker/protocols/kafka/groups/group.h"

namespace warren::kafka {

class GroupMemory {
 public:
  // A group must not change between these two calls.
  void add(const Group& group);
  void remove(const Group& group);

  std::size_t bytes() const { return bytes_; }
  bool has_open_transactions() const { return groups_in_transactions_ > 0; }
  // REQUIRES: the group has been added.
  std::size_t room_for(const Group& group, const GroupAction& action) const;

 private:
  struct Usage {
    std::size_t member_bytes = 0, offset_bytes = 0;
  };

  std::map<std::string, Usage> by_vhost_;
  std::size_t bytes_ = 0, groups_in_transactions_ = 0;
};

}  // namespace warren::kafka
