#include "broker/catalog_group/leases.h"

#include <algorithm>

namespace warren::catalog_group {

Leases::Holder Leases::holder(NodeId node) const {
  const auto at = holders_.find(node);
  return at == holders_.end() ? Holder() : at->second;
}

void Leases::applied(NodeId node, CatalogIndex index) {
  Holder& one = holders_[node];
  one.applied = std::max(one.applied, index);
  one.told = index;
}

bool Leases::reached(CatalogIndex index, BootTime now, const std::vector<NodeId>& nodes) const {
  return std::ranges::all_of(nodes, [&](NodeId node) {
    const Holder one = holder(node);
    return one.applied >= index || now >= std::max(one.until, unknown_until_);
  });
}

CatalogIndex Leases::floor(CatalogIndex own, const std::vector<NodeId>& nodes) const {
  for (NodeId node : nodes)
    own = std::min(own, holder(node).told);
  return own;
}

}  // namespace warren::catalog_group
