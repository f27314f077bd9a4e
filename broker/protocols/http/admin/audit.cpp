#include "broker/protocols/http/admin/audit.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <string>
#include <string_view>

#include "broker/protocols/http/messaging/arguments.h"
#include "broker/service/audit/audit_log.h"

namespace warren::http {

namespace {

bool operates_cluster(const Route& route) {
  constexpr auto prefixes = std::to_array<std::string_view>(
      {"auth/attempts/", "connections/", "feature-flags/", "queues/quorum/", "rebalance/", "reset",
       "stream/:vhost/", "stream/connections/", "warren/archive", "warren/backup/",
       "warren/copies/", "warren/federation-upstreams/", "warren/members/",
       "warren/missed-closings", "warren/node/", "warren/rebalance", "warren/recovery",
       "warren/retained/"});
  const std::string_view path = route.pattern;
  return route.method != "GET" &&
         (path.ends_with("/offsets") || path.ends_with("/restart") || path.ends_with("/activate") ||
          std::ranges::any_of(prefixes, [path](auto prefix) { return path.starts_with(prefix); }));
}

bool is_repetition(const Route& route, const Request& request, RecentOperations& recent) {
  const std::string_view path = route.pattern;
  if (!path.starts_with("warren/backup/") || path.ends_with("/last")) return false;
  const auto now = std::chrono::steady_clock::now();
  std::erase_if(recent,
                [now](const auto& one) { return now - one.second >= std::chrono::minutes(1); });
  const std::string key =
      fmt::format("{} {} {}", path, request.connection.peer_host, actor_of(request).user);
  return !recent.emplace(key, now).second;
}

}  // namespace

service::Actor actor_of(const Request& request) {
  const net::ConnectionInfo& peer = request.connection;
  const auth::Identity& user = request.on_behalf_of ? *request.on_behalf_of : request.user;
  // Without a login, the socket lends the name of an administrator, who has not acted.
  if (peer.peer_is_owner)
    return {user.verified_at || user.authorizer ? user.name : service::Actor::command_line_user,
            "the local socket"};
  if (user.name.empty()) return {};
  return {user.name, fmt::format("{}:{}", peer.peer_host, peer.peer_port)};
}

void audit_operation(const Route& route, const Request& request, RecentOperations& recent) {
  if (!operates_cluster(route) || is_repetition(route, request, recent)) return;
  std::string action = request.method + " /api";
  for (const std::string& segment : request.path)
    action.append("/").append(escaped(segment, "-_.~@:"));
  service::log_audit(actor_of(request), action, "requested");
}

}  // namespace warren::http
