// WillPermission: decides at the end of a connection whether its user may still publish the will.
// Only the connection can ask an external authorizer. For a user of the catalog, the node that
// publishes the will checks once more. Owned by the Handshake; lives on its reactor.
#pragma once

#include <optional>
#include <string>
#include <utility>

#include "broker/protocols/mqtt/connection_context.h"
#include "broker/runtime/timer.h"
#include "broker/service/callback_guard.h"

namespace warren::mqtt {

class WillPermission {
 public:
  WillPermission(ConnectionContext& context, std::string routing_key)
      : context_(context), routing_key_(std::move(routing_key)) {}

  // Records the client's user in a will from encode_will(), if the catalog has that user.
  void add_owner(std::string& stored) const;
  // Returns nothing while the authorizer is being asked. The connection gets a turn when that ends.
  std::optional<bool> is_granted();

 private:
  void check();
  void decide(const Result<void>& allowed);

  ConnectionContext& context_;
  const std::string routing_key_;
  std::optional<bool> is_granted_;
  std::optional<runtime::Timer> deadline_;  // set once the authorizer is being asked
  service::CallbackGuard guard_;
};

}  // namespace warren::mqtt
