// Owner: one incarnation of a node, which may run jobs. A pure value: any thread.
#pragma once

#include <cstdint>
#include <string>

#include "broker/catalog/snapshot.h"

namespace warren::jobs {

struct Owner {
  std::string node;  // empty: nobody
  std::uint64_t incarnation = 0;

  bool operator==(const Owner&) const = default;
};

// Once this is false, it stays false, and the owner runs no jobs.
inline bool is_alive(const catalog::Snapshot& catalog, const Owner& owner) {
  const catalog::NodeInfo* node = catalog.node(owner.node);
  return node != nullptr && !node->away() && node->incarnation.value == owner.incarnation;
}

}  // namespace warren::jobs
