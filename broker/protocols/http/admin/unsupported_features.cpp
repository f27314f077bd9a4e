// Federation links, which Warren does not have. Tools request them anyway, and get the response of
// a RabbitMQ node that has none.
#include <array>
#include <boost/asio/awaitable.hpp>
#include <span>

#include "broker/protocols/http/context.h"
#include "broker/protocols/http/listing.h"
#include "broker/protocols/http/request.h"
#include "broker/protocols/http/routes.h"

namespace warren::http {

namespace {

using boost::asio::awaitable;

awaitable<Response> get_empty_list(Context&, Request request) {
  co_return list_response(request, {});
}

}  // namespace

std::span<const Route> unsupported_feature_routes() {
  static constexpr auto routes = std::to_array<Route>({
      {"GET", "federation-links", get_empty_list, Access::login},
      {"GET", "federation-links/:vhost", get_empty_list, Access::visible_vhost},
  });
  return routes;
}

}  // namespace warren::http
