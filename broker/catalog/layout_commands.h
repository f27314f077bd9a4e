// Commands that change the layout: which nodes there are, and where each group is meant to live.
// They need `layout_level`. Pure values.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "broker/base/ids.h"
#include "broker/catalog/levels.h"

namespace warren::catalog {

constexpr Level layout_level{2};

// One member of a group, never reused: design §1.
struct MemberAssignment {
  NodeId node;
  DiskId disk;
  CatalogIndex assigned;
  bool voter = true;  // false: it has the log, and no vote
  bool operator==(const MemberAssignment&) const = default;
};

// What a node says of itself. An empty zone or host is shared with nobody.
struct Description {
  std::string zone, host;
  bool drained = false;
  bool operator==(const Description&) const = default;
};
struct DescribeNode {
  NodeId node;
  Description description;
};

struct SetLeaving {
  std::vector<NodeId> nodes;
  bool leaving = true;
};

struct Seat {
  NodeId node;
  bool voter = true;
  bool operator==(const Seat&) const = default;
};
// The planner's word on a group, which may be a new one. The first seat is meant to lead.
struct PlaceGroup {
  GroupId group;
  std::vector<Seat> seats;
  CatalogIndex planned_by;  // Layout::changed; a plan of another layout is void
};
// From the group's leader: it has committed the members that were desired at `changed`.
struct SettleGroup {
  GroupId group;
  CatalogIndex changed;
};

// An operator's word on groups, which the planner keeps to.
enum class Steering : std::uint8_t { add_member, delete_member, lead, rebalance };
struct SteerGroups {
  Steering steering = Steering::rebalance;
  std::vector<GroupId> groups;
  NodeId node;
};

// A group of which a log has survived. With voters it had lost its majority: the first has the
// newest log, and names them all in an entry of `term`.
struct RecoveredGroup {
  GroupId group;
  std::vector<MemberAssignment> voters;
  std::uint64_t term = 0;
};
// Forced recovery. Nodes that are not named leave, and groups that are not named begin empty.
struct Recover {
  std::uint64_t cluster_id = 0;
  std::vector<std::uint64_t> former_ids;  // the last is the one that it replaces
  std::vector<NodeId> survivors;
  std::vector<RecoveredGroup> groups;
};

}  // namespace warren::catalog
