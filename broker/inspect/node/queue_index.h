// QueueIndex: the catalog's queues sorted by vhost and name. It is kept between listings, because
// sorting very many queues is too slow for one page. Owned by NodeInspector; runs on its worker.
#pragma once

#include <memory>
#include <span>
#include <string>
#include <vector>

#include "broker/base/clock.h"
#include "broker/catalog/snapshot.h"
#include "broker/inspect/node/queries.h"
#include "broker/inspect/scope.h"

namespace warren {

class QueueIndex {
 public:
  using Catalog = std::shared_ptr<const catalog::Snapshot>;
  using Queue = const catalog::QueueInfo*;

  // An empty vhost means all. `sizes` are in the choice's measure. The returned pointers are valid
  // as long as the catalog.
  inspect::Page<Queue> choose(const Catalog& catalog, const std::string& vhost,
                              const inspect::QueueChoice& choice, std::span<const SizeRow> sizes,
                              BootTime now);
  // Call periodically. Sorts a large set of queues in advance, and drops the index of a small one.
  void tend(const Catalog& catalog, BootTime now);

 private:
  void update(const Catalog& catalog);
  void insert(std::vector<Queue> added);

  Catalog catalog_;  // keeps the queues alive, so that an address identifies a queue
  std::vector<Queue> sorted_;
  BootTime updated_at_{0};
};

}  // namespace warren
