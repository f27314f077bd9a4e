// Addresses of what Warren has not: federation links, clients of the stream protocol, extensions of
// a user interface, deprecated features, OAuth 2. Tools ask for them all
// the same, and get the answer of a RabbitMQ that has none.
#include <boost/json/array.hpp>
#include <boost/json/object.hpp>

#include "broker/config/settings.h"
#include "broker/protocols/http/listing.h"
#include "broker/protocols/http/resources.h"

namespace warren::http {

using boost::asio::awaitable;

awaitable<Response> get_nothing(Definitions&, Request request) {
  co_return list_response(request, {});
}

awaitable<Response> get_no_such_thing(Definitions&, Request) {
  co_return not_found();
}

awaitable<Response> get_auth(Definitions&, Request) {
  co_return Response{200, boost::json::object{{"oauth_enabled", false}}};
}

awaitable<Response> get_version(Definitions& definitions, Request) {
  co_return Response{200, boost::json::string(definitions.settings().rabbitmq_version)};
}

}  // namespace warren::http
