// /api/warren/oauth-token: the web UI's token request, for a client that has a secret.
#include <algorithm>
#include <array>
#include <functional>
#include <string>
#include <utility>
#include <vector>

#include "broker/config/auth/oauth_clients.h"
#include "broker/json/fields.h"
#include "broker/protocols/http/awaitables.h"
#include "broker/protocols/http/body.h"
#include "broker/protocols/http/routes.h"
#include "broker/runtime/log.h"

namespace warren::http {

namespace {

constexpr std::size_t max_token_request_bytes = 16384;

// Empty for any other grant: with client_credentials, anybody would get the client's own token.
Context::FormFields grant_fields(const boost::json::object& members) {
  const std::string type = json_util::text_at(members, "grant_type");
  if (type != "authorization_code" && type != "refresh_token") return {};
  Context::FormFields fields;
  for (const char* name : {"grant_type", "code", "code_verifier", "redirect_uri", "refresh_token"})
    if (std::string value = json_util::text_at(members, name); !value.empty())
      fields.emplace_back(name, std::move(value));
  return fields;
}

boost::asio::awaitable<Response> post_oauth_token(Context& context, Request request) {
  if (request.body.size() > max_token_request_bytes)
    co_return bad_request("the request is longer than 16 KiB");
  const auto members = members_of(request);
  if (!members) co_return members.error();
  const std::vector<config::OauthClient> clients = config::oauth_clients(context.settings);
  const auto client = std::ranges::find(clients, json_util::text_at(*members, "resource"),
                                        &config::OauthClient::id);
  if (client == clients.end() || client->client_secret.empty())
    co_return bad_request("'resource' must name a resource server whose client has a secret");
  Context::FormFields grant = grant_fields(*members);
  if (grant.empty())
    co_return bad_request("'grant_type' must be authorization_code or refresh_token");
  const Result<std::string> answer = co_await evictable(
      request.set_evictable,
      await_done<std::string>(std::bind_front(context.request_token, *client, std::move(grant))));
  if (answer) co_return Response{.text = *answer};
  runtime::log_warning("web UI: the token request for {} failed: {}", request.connection.peer_host,
                       answer.error().text);
  if (answer.error().code == ReplyCode::internal_error)
    co_return error_response(502, "bad_gateway",
                             "the node cannot reach the identity provider: see its log");
  co_return bad_request("the token request was refused: see the node's log");
}

}  // namespace

std::span<const Route> token_request_routes() {
  static constexpr auto routes = std::to_array<Route>(
      {{"POST", "warren/oauth-token", post_oauth_token, Access::anyone, Quorum::not_needed}});
  return routes;
}

}  // namespace warren::http
