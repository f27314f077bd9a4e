// GET /api/queues/vhost/name/publishers: how far each publisher that numbers its messages has come,
// for one that has lost its confirms. Warren's own.
#include "broker/protocols/http/collect.h"
#include "broker/protocols/http/listing.h"
#include "broker/protocols/http/resources.h"

namespace warren::http {

boost::asio::awaitable<Response> get_publishers(inspect::Inspector& inspector, Request request) {
  const std::string vhost = request.at("vhost"), queue = request.at("queue");
  const Visible visible = co_await Visible::of(inspector, request);
  if (!visible.vhost(vhost)) co_return not_found();
  const auto found = co_await await_value<inspect::Publishers>(
      [&](auto done) { inspector.publishers(vhost, queue, std::move(done)); });
  if (!found.queue_exists) co_return not_found();
  if (!found.leader_answered)
    co_return error_response(503, "service_unavailable", "the queue's leader does not answer");
  boost::json::array rows;
  for (const inspect::Publisher& row : found.rows)
    rows.push_back(boost::json::object{{"publisher", row.publisher}, {"sequence", row.sequence}});
  co_return list_response(request, std::move(rows));
}

}  // namespace warren::http
