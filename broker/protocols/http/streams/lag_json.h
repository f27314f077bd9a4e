// Writes offsets and lag into the rows of consumers, streams and stored offsets.
#pragma once

#include <boost/asio/awaitable.hpp>
#include <boost/json/array.hpp>
#include <boost/json/object.hpp>
#include <cstdint>

#include "broker/inspect/inspector.h"
#include "broker/protocols/http/request.h"

namespace warren::http {

// These three are pure: any thread. A value that is unknown is null.
void put_consumer_lag(boost::json::object& out, const inspect::ConsumerLag& lag);
void put_stream_bounds(boost::json::object& out, std::uint64_t first, std::uint64_t end);
void put_stream_offsets(boost::json::object& out, const inspect::QueueLog& log);

// For the rows of /api/queues/vhost/name/offsets. The server's reactor.
boost::asio::awaitable<void> add_offset_lags(inspect::Inspector& inspector, const Request& request,
                                             boost::json::array& rows);

}  // namespace warren::http
