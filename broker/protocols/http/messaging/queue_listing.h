// A listing of queues whose rows are fetched and written in batches. It contains the queues that
// existed when it began, each with its counts at the time of its batch. The server's reactor.
#pragma once

#include <boost/asio/awaitable.hpp>
#include <boost/json/object.hpp>
#include <functional>
#include <vector>

#include "broker/inspect/inspector.h"
#include "broker/protocols/http/listing.h"
#include "broker/protocols/http/request.h"

namespace warren::http {

struct QueueListing {
  inspect::QueueSelection queues;  // those whose names match
  // True if `queues` is already sorted and cut to the query's page.
  bool is_page = false;
  ListQuery query;
  std::function<boost::json::object(const inspect::Queue&)> json_of;  // any thread
  // Is applied to each batch of rows. It may be null.
  std::function<boost::asio::awaitable<void>(std::vector<inspect::Queue>&)> complete{};
};

// REQUIRES: `inspector` outlives the coroutine.
boost::asio::awaitable<Response> queue_listing_response(inspect::Inspector& inspector,
                                                        QueueListing listing);

}  // namespace warren::http
