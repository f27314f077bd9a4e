#include "broker/auth_backends/oauth2/claims.h"

#include <algorithm>
#include <map>
#include <set>

#include "broker/auth_backends/oauth2/scopes.h"
#include "broker/auth_backends/refusal.h"
#include "broker/config/values.h"
#include "broker/json/fields.h"

namespace warren::auth_backends {

namespace {

namespace json = boost::json;
using ScopeSet = std::set<std::string>;

constexpr std::size_t max_token_scopes = 2048;  // RabbitMQ's limit
// A new token must work even if the provider's clock is a little ahead.
constexpr std::uint64_t not_before_leeway_ms = 60'000;

// A list of strings, or one string with spaces between them.
std::vector<std::string> strings_in(const json::value& claim) {
  std::vector<std::string> strings;
  if (claim.is_string())
    for (const std::string_view word : config::split(claim.get_string(), ' '))
      if (!word.empty()) strings.emplace_back(word);
  for (const json::value& item : json_util::items_of(claim))
    if (item.is_string()) strings.emplace_back(item.get_string());
  return strings;
}

// Follows a dotted path, into every item of the lists on the way. Its end may be an object that has
// unprefixed scopes by resource server.
void collect_scopes(const json::value& from, std::string_view path, const std::string& server_id,
                    ScopeSet& scopes) {
  for (const json::value& item : json_util::items_of(from))
    collect_scopes(item, path, server_id, scopes);
  if (!from.is_object()) return;
  const json::value& claim = json_util::member(from, path);  // a URL as its name has dots too
  for (const std::string& scope : strings_in(claim))
    scopes.insert(scope);
  for (const std::string& scope : strings_in(json_util::member(claim, server_id)))
    scopes.insert(server_id + "." + scope);
  if (const std::size_t dot = path.find('.'); dot != path.npos)
    collect_scopes(json_util::member(from, path.substr(0, dot)), path.substr(dot + 1), server_id,
                   scopes);
}

// Turns "cluster:ID/vhost:V/queue:Q/routing-key:K" into "V/Q/K", if it is for this server.
std::optional<std::string> path_of_location(std::string_view location,
                                            const std::string& server_id) {
  std::map<std::string_view, std::string_view> parts;
  for (const std::string_view part : config::split(location, '/'))
    if (const std::size_t colon = part.find(':'); colon != part.npos)
      parts[part.substr(0, colon)] = part.substr(colon + 1);
  const auto part = [&](std::string_view name, std::string_view otherwise) {
    return parts.contains(name) ? parts[name] : otherwise;
  };
  const auto cluster =
      ScopePattern::parse(part("cluster", ""), [](std::string_view) { return ""; });
  const std::string_view name = part("queue", part("exchange", "*"));
  if (!cluster || !cluster->matches(server_id, "") || name != part("exchange", name))
    return std::nullopt;
  return fmt::format("{}/{}/{}", part("vhost", "*"), name, part("routing-key", "*"));
}

void collect_detail(const json::value& detail, const std::string& server_id, ScopeSet& scopes) {
  const std::vector<std::string> actions = strings_in(json_util::member(detail, "actions"));
  const json::value& given = json_util::member(detail, "locations");
  // A single location is not split at spaces, because its first part alone could grant more.
  const json::array locations = given.is_array() ? given.get_array() : json::array(1, given);
  for (const std::string& location : strings_in(locations)) {
    const std::optional<std::string> path = path_of_location(location, server_id);
    if (!path) continue;
    for (const std::string access : {"configure", "write", "read"})
      if (std::ranges::count(actions, access) != 0) scopes.insert(access + ":" + *path);
    for (const std::string tag : {"administrator", "monitoring", "policymaker", "management"})
      if (std::ranges::count(actions, tag) != 0) scopes.insert("tag:" + tag);
  }
}

// Returns this server's scopes, without their prefix.
std::vector<std::string> scopes_of(const json::value& claims,
                                   const config::ResourceServer& server) {
  ScopeSet given, own;
  const std::string paths =
      "scope authorization.permissions.scopes " + server.additional_scopes_key;
  for (const std::string_view path : config::split(paths, ' '))
    if (!path.empty()) collect_scopes(claims, path, server.id, given);
  const std::string prefix = server.scope_prefix.value_or(server.id + ".");
  const auto add = [&](std::string_view scope) {
    if (scope.starts_with(prefix)) own.emplace(scope.substr(prefix.size()));
  };
  std::ranges::for_each(given, add);
  for (const auto& [name, alias] : server.scope_aliases)
    if (given.contains(alias.alias)) std::ranges::for_each(config::split(alias.scopes, ' '), add);
  for (const json::value& detail : json_util::items_at(claims, "authorization_details"))
    if (!server.type.empty() && json_util::text_at(detail, "type") == server.type)
      collect_detail(detail, server.id, own);
  return {own.begin(), own.end()};
}

std::string user_name_of(const json::value& claims, const config::ResourceServer& server) {
  for (const auto& [number, claim] : server.username_claims)
    if (std::string name = json_util::text_at(claims, claim); !name.empty()) return name;
  for (const char* claim : {"sub", "client_id"})
    if (std::string name = json_util::text_at(claims, claim); !name.empty()) return name;
  return "unknown";
}

// A claim holds seconds since 1970, perhaps with a fraction.
Result<std::optional<std::uint64_t>> time_ms_of(const json::value& claims, std::string_view name) {
  const json::value& time = json_util::member(claims, name);
  if (time.is_null()) return std::nullopt;
  if (!time.is_number()) return refusal("the token's {} claim is not a number", name);
  return static_cast<std::uint64_t>(std::clamp(time.to_number<double>(), 0.0, 1e12) * 1000);
}

}  // namespace

bool has_audience(const json::value& claims, std::string_view audience) {
  return std::ranges::count(strings_in(json_util::member(claims, "aud")), audience) != 0;
}

Result<auth::Identity> identity_from_claims(const json::value& claims,
                                            const config::ResourceServer& server,
                                            std::uint64_t now_ms) {
  const auto end = time_ms_of(claims, "exp"), begin = time_ms_of(claims, "nbf");
  if (!end || !begin) return std::unexpected(end ? begin.error() : end.error());
  if (!*end && server.require_exp.value_or(true))
    return refusal("the token has no exp claim: see auth_oauth2.require_exp");
  if (*end && **end <= now_ms)
    return refusal("the token expired {} s ago", (now_ms - **end) / 1000);
  if (begin->value_or(0) > now_ms + not_before_leeway_ms)
    return refusal("the token is not valid yet: compare the clocks of this node and the provider");
  const std::vector<std::string> scopes = scopes_of(claims, server);
  if (scopes.size() > max_token_scopes)
    return refusal("the token has more than {} scopes", max_token_scopes);
  auth::Identity user{
      .name = user_name_of(claims, server), .expires_at_ms = *end, .has_token = true};
  for (const std::string& scope : scopes)
    if (scope.starts_with("tag:")) user.tags.push_back(scope.substr(4));
  user.authorizer = std::make_shared<ScopeAuthorizer>(
      scopes, [&](std::string_view name) { return json_util::text_at(claims, name); });
  return user;
}

}  // namespace warren::auth_backends
