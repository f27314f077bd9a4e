// /api/vhost-limits[/vhost[/limit]] and /api/user-limits[/user[/limit]]; to change them for
// administrators.
#include "broker/protocols/http/definitions.h"
#include "broker/protocols/http/listing.h"
#include "broker/protocols/http/resources.h"

namespace warren::http {

namespace {

namespace json = boost::json;
using catalog::LimitOf;

const char* owner_of(LimitOf of) {
  return of == LimitOf::vhost ? "vhost" : "user";
}

// One row an owner, with all of its limits.
Response limits_response(Definitions& definitions, const Request& request, LimitOf of) {
  json::array rows;
  if (const auto catalog = definitions.catalog())
    catalog->for_each_limit([&](const catalog::LimitInfo& info) {
      const char* owner = owner_of(of);
      if (info.of != of || (request.part.contains(owner) && request.at(owner) != info.owner))
        return;
      if (of == LimitOf::vhost ? !may_see(*catalog, request, info.owner)
                               : !request.is_monitor() && info.owner != request.login.user)
        return;
      if (rows.empty() || rows.back().at(owner) != json::value(info.owner))
        rows.push_back(json::object{{owner, info.owner}, {"value", json::object{}}});
      rows.back().at("value").get_object()[info.limit] = info.value;
    });
  return list_response(request, std::move(rows));
}

boost::asio::awaitable<Response> put_limit(Definitions& definitions, Request request, LimitOf of) {
  const auto members = members_of(request);
  if (!members) co_return members.error();
  const json::value* value = members->if_contains("value");
  if (value == nullptr || !value->is_int64()) co_return bad_request("value must be an integer");
  Response done = co_await answer_change(
      definitions,
      catalog::PutLimit{of, request.at(owner_of(of)), request.at("limit"), value->get_int64()});
  if (done.status == 201) done.status = 204;  // RabbitMQ makes no difference here
  co_return done;
}

boost::asio::awaitable<Response> delete_limit(Definitions& definitions, Request request,
                                              LimitOf of) {
  co_return co_await answer_change(
      definitions, catalog::DeleteLimit{of, request.at(owner_of(of)), request.at("limit")});
}

}  // namespace

boost::asio::awaitable<Response> get_vhost_limits(Definitions& definitions, Request request) {
  co_return limits_response(definitions, request, LimitOf::vhost);
}
boost::asio::awaitable<Response> get_user_limits(Definitions& definitions, Request request) {
  co_return limits_response(definitions, request, LimitOf::user);
}
boost::asio::awaitable<Response> put_vhost_limit(Definitions& definitions, Request request) {
  return put_limit(definitions, std::move(request), LimitOf::vhost);
}
boost::asio::awaitable<Response> put_user_limit(Definitions& definitions, Request request) {
  return put_limit(definitions, std::move(request), LimitOf::user);
}
boost::asio::awaitable<Response> delete_vhost_limit(Definitions& definitions, Request request) {
  return delete_limit(definitions, std::move(request), LimitOf::vhost);
}
boost::asio::awaitable<Response> delete_user_limit(Definitions& definitions, Request request) {
  return delete_limit(definitions, std::move(request), LimitOf::user);
}

}  // namespace warren::http
