// Federation links and clients of the stream protocol, which Warren does not have. Tools request
// them anyway, and get the response of a RabbitMQ node that has none.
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

awaitable<Response> answer_not_found(Context&, Request) {
  co_return not_found();
}

}  // namespace

std::span<const Route> unsupported_feature_routes() {
  static constexpr auto routes = std::to_array<Route>({
      {"GET", "federation-links", get_empty_list, Access::login},
      {"GET", "federation-links/:vhost", get_empty_list, Access::visible_vhost},
      {"GET", "stream/connections", get_empty_list, Access::login},
      {"GET", "stream/connections/:vhost", get_empty_list, Access::visible_vhost},
      {"GET", "stream/publishers", get_empty_list, Access::login},
      {"GET", "stream/publishers/:vhost", get_empty_list, Access::visible_vhost},
      {"GET", "stream/publishers/:vhost/:stream", get_empty_list, Access::visible_vhost},
      {"GET", "stream/consumers", get_empty_list, Access::login},
      {"GET", "stream/consumers/:vhost", get_empty_list, Access::visible_vhost},
      {"GET", "stream/connections/:vhost/:name", answer_not_found, Access::any_vhost},
      {"DELETE", "stream/connections/:vhost/:name", answer_not_found, Access::any_vhost},
      {"GET", "stream/connections/:vhost/:name/publishers", answer_not_found, Access::any_vhost},
      {"GET", "stream/connections/:vhost/:name/consumers", answer_not_found, Access::any_vhost},
  });
  return routes;
}

}  // namespace warren::http
