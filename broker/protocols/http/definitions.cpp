#include "broker/protocols/http/definitions.h"

#include <boost/json/object.hpp>
#include <utility>

#include "broker/catalog/command_check.h"
#include "broker/protocols/http/body.h"
#include "broker/protocols/http/collect.h"

namespace warren::http {

Response refusal(const Error& error) {
  switch (error.code) {
    case ReplyCode::not_found:
      return not_found();
    case ReplyCode::internal_error:
      return error_response(503, "service_unavailable", error.text);
    default:
      return bad_request(error.text);
  }
}

boost::asio::awaitable<Response> answer_change(Definitions& definitions, catalog::Command command) {
  if (const auto valid = catalog::check_expressions(command); !valid)
    co_return refusal(valid.error());
  const auto outcome = co_await await_value<Result<catalog::Outcome>>(
      [&definitions, command = std::move(command)](auto done) mutable {
        // Shared: the callback is asked for as one that can be copied.
        auto once = std::make_shared<decltype(done)>(std::move(done));
        definitions.define(std::move(command),
                           [once](Result<catalog::Outcome> result) { (*once)(std::move(result)); });
      });
  if (!outcome) co_return refusal(outcome.error());
  if (outcome->error) co_return refusal(*outcome->error);
  co_return Response{outcome->created ? 201u : 204u, nullptr};
}

bool may_see(const catalog::Snapshot& catalog, const Request& request, const std::string& vhost) {
  return request.is_monitor() || catalog.permission(request.login.user, vhost) != nullptr;
}

std::optional<Response> unknown_user(const Definitions& definitions, const std::string& name) {
  const auto catalog = definitions.catalog();
  if (!catalog || catalog->user(name) != nullptr) return std::nullopt;
  return bad_request("user '" + name + "' does not exist");
}

std::expected<boost::json::object, Response> members_of(const Request& request) {
  if (request.body.empty()) return boost::json::object();
  auto body = parse_json(request.body);
  if (!body) {
    Response broken = bad_request("body is no JSON");
    broken.body.get_object()["detail"] = body.error();
    return std::unexpected(std::move(broken));
  }
  if (!body->is_object())
    return std::unexpected(error_response(400, "bad_request", "body is no JSON object"));
  return std::move(body->get_object());
}

std::string text_of(const boost::json::object& members, std::string_view name) {
  const boost::json::value* value = members.if_contains(name);
  return value != nullptr && value->is_string() ? std::string(value->get_string()) : std::string();
}

}  // namespace warren::http
