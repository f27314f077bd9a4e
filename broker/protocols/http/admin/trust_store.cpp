// /api/warren/trust-store: this node's trusted client certificates.
#include <array>
#include <boost/json/array.hpp>
#include <boost/json/object.hpp>
#include <utility>

#include "broker/protocols/http/awaitables.h"
#include "broker/protocols/http/routes.h"
#include "broker/tls/certificate.h"

namespace warren::http {

namespace {

Response no_trust_store() {
  return bad_request("this node has no trust store: set trust_store.directory or trust_store.url");
}

boost::asio::awaitable<Response> get_trust_store(Context& context, Request) {
  if (!context.trusted_certificates) co_return no_trust_store();
  boost::json::array rows;
  for (const tls::Certificate& one : context.trusted_certificates())
    rows.push_back(boost::json::object{{"name", one.file},
                                       {"subject", one.names.subject},
                                       {"issuer", one.names.issuer},
                                       {"validity", one.names.validity}});
  co_return Response{200, std::move(rows)};
}

boost::asio::awaitable<Response> post_trust_store_refresh(Context& context, Request) {
  if (!context.refresh_trust_store) co_return no_trust_store();
  const Result<void> refreshed = co_await await_done<void>(context.refresh_trust_store);
  if (refreshed) co_return Response{204, nullptr};
  co_return error_response(503, "service_unavailable", refreshed.error().text);
}

}  // namespace

std::span<const Route> trust_store_routes() {
  static constexpr auto routes = std::to_array<Route>({
      {"GET", "warren/trust-store", get_trust_store, Access::administrator},
      {"POST", "warren/trust-store/refresh", post_trust_store_refresh, Access::administrator,
       Quorum::not_needed},
  });
  return routes;
}

}  // namespace warren::http
