#include "broker/protocols/kafka/handlers/topics/silent_nodes.h"

namespace warren::kafka {

std::vector<NodeId> SilentNodes::update(std::span<const catalog::NodeInfo* const> silent,
                                        BootTime now) {
  auto earlier = std::exchange(since_, {});
  std::vector<NodeId> unlisted;
  for (const catalog::NodeInfo* node : silent) {
    const auto [key, since] = *earlier.try_emplace({node->id, node->incarnation}, now).first;
    since_.emplace(key, since);
    if (now - since >= listed_for) unlisted.push_back(node->id);
  }
  return unlisted;
}

}  // namespace warren::kafka
