// NodeControl: what the HTTP API may ask of this one node, with or without a majority. Implemented
// by node. Any thread; `done` comes on any thread.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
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

// Named as the verbs that give them: docs/command-line.md.
enum class NodeOrder : std::uint8_t {
  stop_app,
  start_app,
  reset,
  stop,
  suspend_listeners,
  resume_listeners
};

struct NodeFacts {
  enum class State : std::uint8_t { starting, running, stopped };
  State state = State::starting;
  bool drained = false;
  bool listens = false;  // for AMQP clients
};

// Octets. Absent: it stays as it is.
struct ResourceLimits {
  std::optional<std::uint64_t> memory, disk_free;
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
  virtual void obey(NodeOrder order, Done<void> done) = 0;
  // Until the node starts again. `done`: both limits as they hold now.
  virtual void set_limits(ResourceLimits limits, Done<ResourceLimits> done) = 0;
  virtual NodeFacts facts() const = 0;
};

}  // namespace warren::http
