// HoldingGroups: Groups that can be unwritable only because they hold back the commands for a queue
// that is being switched. A client whose own commands passed need not wait for that.
#pragma once

#include "broker/base/ids.h"
#include "broker/service/backend/groups.h"

namespace warren::service {

class HoldingGroups : public Groups {
 public:
  // True if nothing of the last submit was held, and the group itself has room.
  // REQUIRES: the caller has just submitted to this group.
  virtual bool has_room_for_last_submitter(GroupId group) const = 0;
};

}  // namespace warren::service
