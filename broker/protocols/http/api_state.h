// ApiState: what the HTTP API remembers between requests. Owned by the Context; the server's
// reactor.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <set>

#include "broker/base/ids.h"
#include "broker/protocols/http/admin/audit.h"
#include "broker/protocols/http/web/session_remover.h"
#include "broker/protocols/http/web/session_store.h"
#include "broker/protocols/http/web/update_hub.h"

namespace warren::http {

struct KafkaGroupSurvey;

struct ApiState {
  SessionStore sessions;
  SessionRemover session_remover{sessions};
  UpdateHub updates;
  std::set<QueueId> moving;  // the queues whose messages a request is moving
  std::size_t searches = 0;  // the requests that are searching a queue
  RecentOperations audited;
  // The uploads of restored messages, each with the number of requests that have added to it.
  std::map<std::uint64_t, std::uint64_t> restore_uploads;
  std::shared_ptr<const KafkaGroupSurvey> kafka_groups;  // the diagnosis's latest; may be null
};

}  // namespace warren::http
