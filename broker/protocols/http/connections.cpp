// GET /api/connections[/name], /api/connections/username/user, /api/vhosts/vhost/connections;
// DELETE of the first two
#include "broker/protocols/http/arguments.h"
#include "broker/protocols/http/listers.h"

namespace warren::http {

namespace {

namespace json = boost::json;

json::object connection_json(const inspect::Connection& connection, const Stats& stats) {
  json::object out{{"name", connection.name},
                   {"node", connection.node},
                   {"user", connection.user},
                   {"vhost", connection.vhost},
                   {"state", connection.state},
                   {"type", "network"},
                   {"protocol", connection.protocol},
                   {"auth_mechanism", connection.auth_mechanism},
                   {"host", connection.host},
                   {"port", connection.port},
                   {"peer_host", connection.peer_host},
                   {"peer_port", connection.peer_port},
                   {"ssl", connection.ssl},
                   {"channels", connection.channels},
                   {"channel_max", connection.channel_max},
                   {"frame_max", connection.frame_max},
                   {"timeout", connection.timeout_s},
                   {"user_who_performed_action", connection.user},
                   {"send_pend", connection.unsent_octets},
                   {"connected_at", connection.connected_at_ms},
                   {"client_properties", arguments_json(connection.client_properties)}};
  for (const auto& property : connection.client_properties) {
    if (property.name == "connection_name") out["user_provided_name"] = property.value;
  }
  for (const char* of_tls : {"ssl_protocol", "ssl_cipher", "ssl_hash", "ssl_key_exchange",
                             "peer_cert_subject", "peer_cert_issuer", "peer_cert_validity"})
    out[of_tls] = nullptr;
  if (!stats.on) return out;
  put_octets(out, connection.more.octets, stats.sampling.octets);
  // The meter hears of them a tick later.
  out["recv_oct"] = connection.received_octets;
  out["send_oct"] = connection.sent_octets;
  out["recv_cnt"] = connection.more.reads;
  out["send_cnt"] = connection.more.writes;
  put_process(out, stats.sampling.octets);
  return out;
}

// The reason comes as a header, as RabbitMQ has it, or in the query.
std::string reason_of(const Request& request) {
  return request.query_value("reason").value_or("Closed via management plugin");
}

}  // namespace

boost::asio::awaitable<Response> get_connections(inspect::Inspector& inspector, Request request) {
  const bool one = request.part.contains("name");
  const auto stats = Stats::of(request, runtime::wall_ms_now(),
                               one ? 1 : inspector.own_status().self.more.connections);
  if (!stats) co_return stats.error();
  const Visible visible = co_await Visible::of(inspector, request);
  const inspect::Scope scope(request.at("vhost"), stats->sampling);
  auto rows = co_await collect<inspect::Connection>(inspector, scope);
  const std::string name = request.at("name"), user = request.at("user");
  std::erase_if(rows, [&](const inspect::Connection& row) {
    return !visible.user(row.user) || (one && row.name != name) ||
           (!user.empty() && row.user != user);
  });
  const auto json_of = [stats = *stats](const auto& row) { return connection_json(row, stats); };
  if (!one) co_return co_await list_aside(inspector, request, std::move(rows), json_of);
  co_return rows.empty() ? not_found() : one_response(request, json::array{json_of(rows.front())});
}

boost::asio::awaitable<Response> delete_connection(Definitions& definitions, Request request) {
  if (!request.is_administrator()) {
    // Connections to several nodes may have one name, and all of them would be closed.
    auto meant = co_await collect<inspect::Connection>(definitions.inspector(), "");
    std::erase_if(meant, [name = request.at("name")](const auto& row) { return row.name != name; });
    const auto is_own = [&](const auto& row) { return row.user == request.login.user; };
    if (meant.empty() || !std::ranges::all_of(meant, is_own))
      co_return not_authorised("Not administrator user");
  }
  const std::string reason = reason_of(request);
  const bool found = co_await await_value<bool>([&](auto done) {
    // Shared: the callback is asked for as one that can be copied.
    auto once = std::make_shared<decltype(done)>(std::move(done));
    definitions.close_connection(request.at("name"), reason,
                                 [once](bool closed) { (*once)(closed); });
  });
  co_return found ? Response{204, nullptr} : not_found();
}

boost::asio::awaitable<Response> delete_connections_of_user(Definitions& definitions,
                                                            Request request) {
  if (!request.is_administrator() && request.login.user != request.at("user"))
    co_return not_authorised("Not administrator user");
  co_await await_value<bool>([&](auto done) {
    auto once = std::make_shared<decltype(done)>(std::move(done));
    definitions.close_connections_of(request.at("user"), reason_of(request),
                                     [once] { (*once)(true); });
  });
  co_return Response{204, nullptr};
}

}  // namespace warren::http
