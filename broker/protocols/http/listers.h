// What the handlers of listings share, and those of them that resources.h does not name. They run
// on the server's reactor, and write their rows aside.
#pragma once

#include <boost/json/array.hpp>
#include <boost/json/object.hpp>
#include <functional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "broker/protocols/http/collect.h"
#include "broker/protocols/http/listing.h"
#include "broker/protocols/http/resources.h"
#include "broker/protocols/http/stats.h"
#include "broker/runtime/system_clock.h"

namespace warren::http {

Handler get_detailed_queues, get_quorum_status, get_node_memory;
Handler get_node_health, get_catalog_health, get_certificate_expiration, get_connection_limit;
Handler get_cluster_size, get_leaderless_queues;
DefinitionHandler delete_connections_of_user;

// A long listing must hold up no client. REQUIRES: `inspector` outlives the coroutine.
boost::asio::awaitable<Response> answer_aside(inspect::Inspector& inspector,
                                              std::move_only_function<Response()> answer);

// The listing of these rows; `json_of` runs aside.
template <typename Row, typename JsonOf>
boost::asio::awaitable<Response> list_aside(inspect::Inspector& inspector, Request request,
                                            std::vector<Row> rows, JsonOf json_of) {
  return answer_aside(inspector, [request = std::move(request), rows = std::move(rows),
                                  json_of = std::move(json_of)] {
    return rows_response(request,
                         Rows{rows.size(), [&](std::size_t i) { return json_of(rows[i]); }});
  });
}

inline boost::json::array texts_json(const std::vector<std::string>& texts) {
  return boost::json::array(texts.begin(), texts.end());
}
// {"name", "peer_host", "peer_port"} of the connection with that name.
boost::json::object peer_json(const std::string& connection);
boost::json::object consumer_json(const inspect::Consumer& consumer);
boost::json::array exchange_types_json();
// Where nodes serve HTTP.
boost::json::array contexts_json(const std::vector<inspect::Listener>& listeners);
// Tools ask which Erlang runs the broker, and refuse an answer without it.
void put_runtime_versions(boost::json::object& into);

}  // namespace warren::http
