// The share of /api/queues/vhost/name/offsets that concerns the offsets which clients have stored.
// Such an offset is that of the last record which was processed. The server's reactor.
#pragma once

#include <boost/asio/awaitable.hpp>
#include <boost/json/array.hpp>
#include <string>

#include "broker/protocols/http/context.h"
#include "broker/protocols/http/request.h"

namespace warren::http {

// These two find nothing for another kind of queue, or while the cluster cannot store offsets.
boost::asio::awaitable<Result<boost::json::array>> stored_offset_rows(Context& context,
                                                                      QueueId stream);
boost::asio::awaitable<Result<bool>> has_stored_offset(Context& context, QueueId stream,
                                                       std::string name);

// Stores the offset before that point. If the point is offset 0, it deletes the stored offset.
boost::asio::awaitable<Response> reset_stored_offset(Context& context, QueueId stream,
                                                     queue::OffsetReset reset);

}  // namespace warren::http
