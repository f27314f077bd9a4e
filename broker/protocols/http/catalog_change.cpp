#include "broker/protocols/http/catalog_change.h"

#include <utility>

#include "broker/base/done.h"
#include "broker/catalog/commands/command_check.h"
#include "broker/protocols/http/admin/audit.h"
#include "broker/protocols/http/awaitables.h"
#include "broker/service/audit/audit_log.h"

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

boost::asio::awaitable<Response> answer_change(Context& context, const Request& request,
                                               catalog::Command command) {
  if (const auto valid = catalog::check_expressions(command); !valid)
    co_return refusal(valid.error());
  const auto outcome = co_await await_done<catalog::Outcome>([&](Done<catalog::Outcome> done) {
    if (const auto node = context.service())
      done = service::audited(*node, actor_of(request), command, std::move(done));
    context.define(std::move(command), std::move(done));
  });
  if (!outcome) co_return refusal(outcome.error());
  if (outcome->error) co_return refusal(*outcome->error);
  co_return Response{outcome->created ? 201u : 204u, nullptr};
}

std::optional<Response> unknown_user(const Context& context, const std::string& name) {
  const auto catalog = context.catalog();
  if (!catalog || catalog->user(name) != nullptr) return std::nullopt;
  return bad_request("user '" + name + "' does not exist");
}

}  // namespace warren::http
