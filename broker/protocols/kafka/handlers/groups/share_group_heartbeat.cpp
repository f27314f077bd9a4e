// Refuses ShareGroupHeartbeat. If it were not advertised, some clients would wait without an error.
#include "broker/protocols/kafka/codec/messages/share_groups.h"
#include "broker/protocols/kafka/handlers/handlers.h"

namespace warren::kafka {

void handle(const Call<ShareGroupHeartbeatRequest>& call) {
  call.answer({.error = ErrorCode::unsupported_version,
               .message = "share groups are not supported: use a consumer group, or a queue"});
}

}  // namespace warren::kafka
