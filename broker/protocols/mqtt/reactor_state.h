// ReactorState: what the MQTT connections of one reactor share. The connection factory creates one
// for each reactor; its parts are used only on that reactor.
#pragma once

#include <memory>

#include "broker/protocols/mqtt/pending_filters.h"
#include "broker/protocols/mqtt/session/fence_requests.h"

namespace warren::mqtt {

struct ReactorState {
  std::shared_ptr<PendingFilters> pending_filters;
  std::shared_ptr<FenceRequests> fence_requests;
};

}  // namespace warren::mqtt
