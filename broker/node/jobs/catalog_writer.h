// CatalogWriter: writes to the catalog for the node's jobs. Each key has one write in flight. The
// caller repeats a failed write at a later poll, if it is still needed. Owned by NodeJobs through a
// shared pointer; lives on its reactor.
#pragma once

#include <functional>
#include <memory>
#include <set>
#include <string>

#include "broker/node/node_definitions.h"

namespace warren {

class CatalogWriter : public std::enable_shared_from_this<CatalogWriter> {
 public:
  CatalogWriter(runtime::Scheduler& reactor, NodeDefinitions& definitions)
      : reactor_(reactor), definitions_(definitions) {}

  // Does nothing while a write of `key` is in flight. Otherwise `done` runs on the reactor, unless
  // this object is destroyed first.
  void write(const std::string& key, catalog::Command command, Done<void> done = nullptr);
  // Deletes an internal parameter, whose name is the key.
  void erase(const std::string& name);
  // It has every write that has succeeded.
  std::shared_ptr<const catalog::Snapshot> catalog() const { return definitions_.catalog(); }
  bool is_writing(const std::string& key) const { return writing_.contains(key); }

 private:
  runtime::Scheduler& reactor_;
  NodeDefinitions& definitions_;
  std::set<std::string> writing_;
};

}  // namespace warren
