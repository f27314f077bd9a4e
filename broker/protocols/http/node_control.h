// NodeControl: what the HTTP API may ask of this one node, with or without a majority. Implemented
// by node. Any thread; `done` comes on any thread.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "broker/base/done.h"
#include "broker/catalog/snapshot.h"

namespace warren::http {

// What the nodes that answer lack.
struct Losses {
  std::shared_ptr<const catalog::Snapshot> catalog;
  std::vector<NodeId> survivors;
  // Without a majority, each with the time up to which it has survived; no time: nothing has.
  std::map<GroupId, Stamp> groups;
};

class NodeControl {
 public:
  virtual ~NodeControl() = default;
  // `done`: its clients are gone, or it listens again.
  virtual void set_drained(bool drained, Done<void> done) = 0;
  // `done`: the node is about to start anew in the cluster at that address, or is in it already.
  virtual void join(std::string address, Done<void> done) = 0;
  virtual void survey(Done<Losses> done) = 0;
  // `done`: those nodes have the order on their disks. Refused where others answer now.
  virtual void recover(std::vector<NodeId> survivors, Done<void> done) = 0;
};

}  // namespace warren::http
