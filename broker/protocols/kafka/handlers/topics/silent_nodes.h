// SilentNodes: remembers since when a reactor's responses have treated other nodes as silent. Pure.
#pragma once

#include <map>
#include <span>
#include <utility>
#include <vector>

#include "broker/base/clock.h"
#include "broker/catalog/definitions.h"

namespace warren::kafka {

class SilentNodes {
 public:
  // A silent node leads nothing, but stays among the brokers for this long, so that clients have
  // moved their partitions before it disappears. If one response does both, librdkafka forgets the
  // new leaders too, and asks again up to a second later.
  static constexpr Milliseconds listed_for{3'000};

  // Takes all nodes that are silent now. Returns those that are not to be listed any more.
  std::vector<NodeId> update(std::span<const catalog::NodeInfo* const> silent, BootTime now);

 private:
  std::map<std::pair<NodeId, Incarnation>, BootTime> since_;
};

}  // namespace warren::kafka
