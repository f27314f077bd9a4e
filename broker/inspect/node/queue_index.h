// QueueIndex: the catalog's queues by vhost and name, kept from one listing to the next: to sort
// very many takes longer than a page may. Owned by NodeInspector; on its worker.
#pragma once

#include <boost/unordered/unordered_flat_set.hpp>
#include <memory>
#include <span>
#include <string>
#include <vector>

#include "broker/base/clock.h"
#include "broker/catalog/snapshot.h"
#include "broker/inspect/node/questions.h"
#include "broker/inspect/scope.h"

namespace warren {

class QueueIndex {
 public:
  using Catalog = std::shared_ptr<const catalog::Snapshot>;
  using Queue = const catalog::QueueInfo*;

  // An empty vhost means all. `sizes`: by the choice's measure. The pointers live as long as the
  // catalog.
  inspect::Page<Queue> choose(const Catalog& catalog, const std::string& vhost,
                              const inspect::QueueChoice& choice, std::span<const SizeRow> sizes,
                              BootTime now);
  // Now and then. Very many queues are put in order before anybody asks; of a few, it lets go.
  void tend(const Catalog& catalog, BootTime now);

 private:
  void update(const Catalog& catalog);
  void insert(std::vector<Queue> added);

  Catalog catalog_;  // keeps the queues alive, so that an address names one of them
  boost::unordered_flat_set<Queue> known_;
  std::vector<Queue> sorted_;
  BootTime updated_at_{0};
};

}  // namespace warren
