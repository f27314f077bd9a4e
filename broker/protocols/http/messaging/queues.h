// /api/queues: list, declare, delete and purge queues. Under /api/warren/queues an administrator
// can delete or purge a queue without permissions in its vhost, as rabbitmqctl can.
#pragma once

#include <boost/asio/awaitable.hpp>
#include <cstdint>

#include "broker/base/result.h"
#include "broker/protocols/http/context.h"
#include "broker/protocols/http/routes.h"

namespace warren::http {

Handler put_queue;
// The same, but the queue is balanced unless a locator or an affinity says otherwise.
Handler put_imported_queue;

// Deletes a queue without checking permissions, and returns how many messages it had.
boost::asio::awaitable<Result<std::uint64_t>> remove_queue(Context& context, const Request& request,
                                                           QueueId queue, bool if_unused,
                                                           bool if_empty);

}  // namespace warren::http
