// FenceRequests: gathers the fences that one reactor's connections need into few catalog commands.
// A lost node's clients reconnect together, and the catalog answers no command until that node's
// lease has expired. One command for each client would therefore fill the session's window. It has
// no timer: those who wait call send_if_due(). Shared by MqttPorts; lives on their reactor.
#pragma once

#include <memory>
#include <vector>

#include "broker/base/clock.h"
#include "broker/service/backend/definitions.h"

namespace warren::mqtt {

class FenceRequests : public std::enable_shared_from_this<FenceRequests> {
 public:
  // A request may fail. The caller repeats it unless the fence appears in the catalog.
  void add(const catalog::MqttFence& fence) { unsent_.push_back(fence); }
  // Returns how long the unsent requests must still wait, or 0 if there are none.
  BootTime send_if_due(service::Definitions& definitions, BootTime now);

 private:
  std::vector<catalog::MqttFence> unsent_;
  BootTime sent_at_{0};
  unsigned unanswered_ = 0;  // commands
};

}  // namespace warren::mqtt
