#include "broker/protocols/http/messaging/connections.h"

#include <algorithm>
#include <array>
#include <boost/asio/awaitable.hpp>
#include <boost/json/array.hpp>
#include <charconv>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <span>
#include <string_view>
#include <utility>

#include "broker/inspect/inspector.h"
#include "broker/protocols/http/awaitables.h"
#include "broker/protocols/http/background_listing.h"
#include "broker/protocols/http/context.h"
#include "broker/protocols/http/listing.h"
#include "broker/protocols/http/messaging/arguments.h"
#include "broker/protocols/http/request.h"
#include "broker/protocols/http/routes.h"
#include "broker/protocols/http/stats.h"
#include "broker/protocols/http/visibility.h"
#include "broker/runtime/system_clock.h"

namespace warren::http {

namespace {

namespace json = boost::json;
using boost::asio::awaitable;

void put_tls(json::object& out, const inspect::TlsSession& session) {
  const auto put = [&](const char* name, const std::string& text) {
    out[name] = text.empty() ? json::value() : json::value(text);
  };
  put("ssl_protocol", session.protocol);
  put("ssl_cipher", session.cipher);
  put("ssl_hash", session.hash);
  put("ssl_key_exchange", session.key_exchange);
  put("peer_cert_subject", session.peer_subject);
  put("peer_cert_issuer", session.peer_issuer);
  put("peer_cert_validity", session.peer_validity);
}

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
  put_tls(out, connection.tls.unsent ? *connection.tls.unsent : inspect::TlsSession());
  if (!stats.on) return out;
  put_byte_counts(out, connection.more.octets, stats.sampling.bytes);
  // The meter lags by one tick, so use the connection's own counters.
  out["recv_oct"] = connection.received_octets;
  out["send_oct"] = connection.sent_octets;
  out["recv_cnt"] = connection.more.reads;
  out["send_cnt"] = connection.more.writes;
  put_process(out, stats.sampling.bytes);
  return out;
}

// The reason comes from RabbitMQ's X-Reason header or from the query.
std::string reason_of(const Request& request) {
  return request.query_value("reason").value_or("Closed via management plugin");
}

awaitable<Response> get_connections(inspect::Inspector& inspector, Request request) {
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

awaitable<Response> delete_connection(Context& context, Request request) {
  if (!request.is_administrator()) {
    // Connections to different nodes may have the same name, and all of them would be closed.
    auto named = co_await collect<inspect::Connection>(context.inspector, "");
    std::erase_if(named, [name = request.at("name")](const auto& row) { return row.name != name; });
    const auto is_own = [&](const auto& row) { return row.user == request.user.name; };
    if (named.empty() || !std::ranges::all_of(named, is_own))
      co_return not_authorised("Not administrator user");
  }
  const std::string reason = reason_of(request);
  const bool found = co_await await_value<bool>([&](auto done) {
    context.close_connection(request.at("name"), reason, copyable(std::move(done)));
  });
  co_return found ? Response{204, nullptr} : not_found();
}

awaitable<Response> delete_connections_of_user(Context& context, Request request) {
  if (!request.is_administrator() && request.user.name != request.at("user"))
    co_return not_authorised("Not administrator user");
  co_await await_value<bool>([&](auto done) {
    context.close_connections_of(request.at("user"), reason_of(request),
                                 std::bind_front(copyable(std::move(done)), true));
  });
  co_return Response{204, nullptr};
}

}  // namespace

// A name has the form "host:port -> host:port". A Unix socket's client has no port.
json::object peer_json(const std::string& connection) {
  std::string_view host = std::string_view(connection).substr(0, connection.find(" -> "));
  std::uint16_t port = 0;
  if (const std::size_t colon = host.rfind(':'); colon != host.npos) {
    std::from_chars(host.data() + colon + 1, host.data() + host.size(), port);
    host = host.substr(0, colon);
  } else {
    host = host.substr(0, host.find('#'));
  }
  return {{"name", connection}, {"peer_host", host}, {"peer_port", port}};
}

std::span<const Route> connection_routes() {
  static constexpr auto routes = std::to_array<Route>({
      {"GET", "connections", get_connections, Access::login},
      {"GET", "connections/:name", get_connections, Access::login},
      {"GET", "connections/username/:user", get_connections, Access::login},
      {"GET", "vhosts/:vhost/connections", get_connections, Access::login},
      {"DELETE", "connections/:name", delete_connection, Access::login},
      {"DELETE", "connections/username/:user", delete_connections_of_user, Access::login},
  });
  return routes;
}

}  // namespace warren::http
