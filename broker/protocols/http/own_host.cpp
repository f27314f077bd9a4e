// /api/warren/node/host and /api/warren/node/addresses/NAME: the machine as the node that is asked
// sees it. docs/command-line.md
#include <algorithm>
#include <array>

#include "broker/base/utf8.h"
#include "broker/protocols/http/aside.h"
#include "broker/protocols/http/operator.h"
#include "broker/runtime/host.h"

namespace warren::http {

namespace {

namespace json = boost::json;
using boost::asio::awaitable;

// Erlang's arguments and addresses may hold secrets too.
bool may_be_secret(std::string_view name) {
  return std::ranges::any_of(
      std::array{"PASS", "SECRET", "COOKIE", "TOKEN", "KEY", "ARGS", "URI", "URL"},
      [name](const char* word) { return name.contains(word); });
}

}  // namespace

awaitable<Response> get_own_host(Definitions&, Request) {
  json::array interfaces;
  for (const runtime::InterfaceAddress& one : runtime::interface_addresses())
    interfaces.push_back(
        json::object{{"name", as_utf8(one.name)}, {"addr", one.address}, {"netmask", one.netmask}});
  json::object variables;
  for (const auto& [name, value] : runtime::environment())
    if (name.starts_with("WARREN_") || name.starts_with("RABBITMQ_"))
      variables[as_utf8(name)] = may_be_secret(name) ? "********" : as_utf8(value);
  co_return Response{200, json::object{{"interfaces", interfaces}, {"variables", variables}}};
}

awaitable<Response> get_addresses(Definitions& definitions, Request request) {
  using enum runtime::Family;
  const auto found = co_await aside(definitions, [&request] {
    return runtime::resolve(request.at("name"),
                            request.query_value("family") == "ipv6" ? ipv6 : ipv4);
  });
  if (!found) co_return Response{200, json::object{{"error", found.error()}}};
  co_return Response{200, json::object{{"addresses", json::array(found->begin(), found->end())}}};
}

}  // namespace warren::http
