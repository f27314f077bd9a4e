// Where a queue is, for those who may read what is in it: whoever could consume it. Any thread.
#pragma once

#include <expected>

#include "broker/base/ids.h"
#include "broker/protocols/http/definitions.h"
#include "broker/protocols/http/request.h"

namespace warren::http {

struct QueuePlace {
  GroupId group;
  QueueId queue;
  bool stream = false;
};

// The `queue` in the `vhost` of the request. 404; 401, also for administrators who may not read it;
// 400 for an exclusive one.
std::expected<QueuePlace, Response> readable_queue(const Definitions& definitions,
                                                   const Request& request);

}  // namespace warren::http
