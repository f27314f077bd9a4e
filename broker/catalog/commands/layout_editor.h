// LayoutEditor: applies the commands of layout_commands.h, for one entry. It makes no decision that
// a later release might want to improve; those belong to cluster/placement/planner.h. Pure.
#pragma once

#include <vector>

#include "broker/base/result.h"
#include "broker/catalog/tables.h"

namespace warren::catalog {

class LayoutEditor {
 public:
  // The ids of changed groups are appended to `placed`.
  LayoutEditor(Tables& tables, std::vector<GroupId>& placed) : tables_(tables), placed_(placed) {}

  Result<void> run(const DescribeNode& command);
  Result<void> run(const SetLeaving& command);
  Result<void> run(const PlaceGroup& command);
  Result<void> run(const SettleGroup& command);
  Result<void> run(const SteerGroups& command);
  Result<void> run(const RecordSizes& command);
  void recover_groups(const Recover& command);

  // Below `layout_level`, these two store nothing that the first release's format lacks.
  void desire(GroupInfo group, std::vector<MemberAssignment> members);
  void put(NodeInfo node);

 private:
  MemberAssignment assign(const GroupInfo& group, Seat seat) const;
  void create_group(GroupId id, const std::vector<Seat>& seats);
  Result<void> check(Steering steering, const GroupInfo& group, const NodeInfo& node) const;
  void steer(Steering steering, GroupInfo group, NodeId node);
  void put(GroupInfo group);

  Tables& tables_;
  std::vector<GroupId>& placed_;
};

}  // namespace warren::catalog
