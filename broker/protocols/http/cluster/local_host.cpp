// The network interfaces, environment and name resolution of this node's machine. See
// docs/operate/command-line.md.
#include <algorithm>
#include <array>
#include <boost/asio/awaitable.hpp>
#include <boost/json/array.hpp>
#include <boost/json/object.hpp>
#include <span>
#include <string_view>

#include "broker/base/secrets.h"
#include "broker/base/utf8.h"
#include "broker/protocols/http/awaitables.h"
#include "broker/protocols/http/context.h"
#include "broker/protocols/http/request.h"
#include "broker/protocols/http/routes.h"
#include "broker/runtime/host.h"

namespace warren::http {

namespace {

namespace json = boost::json;
using boost::asio::awaitable;

// Includes Erlang arguments and URLs, which may contain secrets.
bool may_be_secret(std::string_view name) {
  return std::ranges::any_of(
      std::array{"PASS", "SECRET", "COOKIE", "TOKEN", "KEY", "ARGS", "URI", "URL"},
      [name](const char* word) { return name.contains(word); });
}

awaitable<Response> get_local_host(Context&, Request) {
  json::array interfaces;
  for (const runtime::InterfaceAddress& one : runtime::interface_addresses())
    interfaces.push_back(
        json::object{{"name", as_utf8(one.name)}, {"addr", one.address}, {"netmask", one.netmask}});
  json::object variables;
  for (const auto& [name, value] : runtime::environment())
    if (name.starts_with("WARREN_") || name.starts_with("RABBITMQ_"))
      variables[as_utf8(name)] =
          may_be_secret(name) ? std::string(hidden_secret) : as_utf8(without_uri_secrets(value));
  co_return Response{200, json::object{{"interfaces", interfaces}, {"variables", variables}}};
}

awaitable<Response> get_addresses(Context& context, Request request) {
  using enum runtime::Family;
  const auto found = co_await aside(context, [&request] {
    return runtime::resolve(request.at("name"),
                            request.query_value("family") == "ipv6" ? ipv6 : ipv4);
  });
  if (!found) co_return Response{200, json::object{{"error", found.error()}}};
  co_return Response{200, json::object{{"addresses", json::array(found->begin(), found->end())}}};
}

}  // namespace

std::span<const Route> local_host_routes() {
  static constexpr auto routes = std::to_array<Route>({
      {"GET", "warren/node/host", get_local_host, Access::administrator},
      {"GET", "warren/node/addresses/:name", get_addresses, Access::administrator},
  });
  return routes;
}

}  // namespace warren::http
