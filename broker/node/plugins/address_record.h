// AddressRecord: keeps the addresses that this node's enabled plugins advertise in the catalog, so
// that every node can tell clients where to connect. Owned by ProtocolPlugins; main thread.
#pragma once

#include <future>
#include <map>
#include <span>
#include <string>
#include <vector>

#include "broker/base/clock.h"
#include "broker/config/settings.h"
#include "broker/node/node_definitions.h"

namespace warren {

class AddressRecord {
 public:
  // The references outlive this.
  AddressRecord(const config::Settings& settings, NodeDefinitions& definitions)
      : settings_(settings), definitions_(definitions) {}

  // Waits briefly for the catalog to be updated.
  void on_change(std::span<const config::Plugin* const> enabled);
  // Starts the writes that are needed. Call it periodically.
  void look();

 private:
  void await_writes(Milliseconds limit);

  const config::Settings& settings_;
  NodeDefinitions& definitions_;
  std::map<std::string, std::string> wanted_;  // by parameter; an empty value means none
  std::vector<std::future<void>> writes_;      // that are under way
  BootTime next_look_{};
};

}  // namespace warren
