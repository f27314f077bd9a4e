// ClientIdEditor: applies the commands for JMS client ids to the catalog's tables. A short-lived
// value; pure.
#pragma once

#include <string_view>

#include "broker/base/result.h"
#include "broker/catalog/tables.h"

namespace warren::catalog {

class ClientIdEditor {
 public:
  explicit ClientIdEditor(Tables& tables) : tables_(tables) {}

  Result<void> run(const ClaimClientId& command);
  Result<void> run(const ReleaseClientId& command);
  void erase_node(NodeId node);
  void erase_vhost(std::string_view vhost);

 private:
  Tables& tables_;
};

}  // namespace warren::catalog
