// PUT and DELETE of /api/vhosts/name, /api/users/name and /api/permissions/vhost/user; for
// administrators.
#include <boost/json/array.hpp>
#include <boost/json/object.hpp>

#include "broker/auth/password.h"
#include "broker/protocols/http/definitions.h"
#include "broker/protocols/http/resources.h"

namespace warren::http {

namespace {

namespace json = boost::json;

// "administrator,monitoring", or an array of them.
std::vector<std::string> tags_of(const json::object& members) {
  std::vector<std::string> tags;
  const json::value* value = members.if_contains("tags");
  if (value == nullptr) return tags;
  if (const json::array* list = value->if_array()) {
    for (const json::value& tag : *list)
      if (tag.is_string()) tags.emplace_back(tag.get_string());
    return tags;
  }
  const std::string text = text_of(members, "tags");
  for (std::size_t at = 0; at < text.size();) {
    const std::size_t end = std::min(text.find(',', at), text.size());
    const std::size_t first = std::min(text.find_first_not_of(' ', at), end);
    if (first < end) tags.push_back(text.substr(first, end - first));
    at = end + 1;
  }
  return tags;
}

// None: not asked for.
std::expected<std::optional<bool>, Response> tracing_of(const json::object& members) {
  const json::value* value = members.if_contains("tracing");
  if (value == nullptr) return std::nullopt;
  if (value->is_bool()) return value->get_bool();
  const std::string text = text_of(members, "tracing");
  if (text == "true" || text == "false") return text == "true";
  return std::unexpected(bad_request("tracing is neither true nor false"));
}

}  // namespace

boost::asio::awaitable<Response> put_vhost(Definitions& definitions, Request request) {
  const auto members = members_of(request);
  if (!members) co_return members.error();
  const auto tracing = tracing_of(*members);
  if (!tracing) co_return tracing.error();
  // Classic and quorum queues are of one kind, so either is what queues are without a type.
  if (text_of(*members, "default_queue_type") == "stream")
    co_return bad_request(
        "default_queue_type cannot be stream: declare each stream with x-queue-type=stream");
  const Response made = co_await answer_change(
      definitions,
      catalog::PutVhost{request.at("name"), text_of(*members, "description"), *tracing});
  // Who makes it may use it, as in RabbitMQ.
  if (made.status == 201)
    co_await answer_change(
        definitions,
        catalog::PutPermission{request.at("name"), request.login.user, ".*", ".*", ".*"});
  co_return made;
}

boost::asio::awaitable<Response> delete_vhost(Definitions& definitions, Request request) {
  co_return co_await answer_change(definitions, catalog::DeleteVhost{request.at("name")});
}

boost::asio::awaitable<Response> put_user(Definitions& definitions, Request request) {
  const auto members = members_of(request);
  if (!members) co_return members.error();
  if (!members->contains("tags")) co_return bad_request("key_missing: tags");
  catalog::PutUser user{request.at("name"), text_of(*members, "password_hash"),
                        text_of(*members, "hashing_algorithm"), tags_of(*members)};
  if (user.hashing_algorithm.empty()) user.hashing_algorithm = auth::sha256_algorithm;
  if (!auth::is_known_algorithm(user.hashing_algorithm))
    co_return bad_request("unknown hashing_algorithm: " + user.hashing_algorithm);
  if (!auth::base64_decode(user.password_hash)) co_return bad_request("password_hash is no base64");
  if (const std::string password = text_of(*members, "password"); !password.empty()) {
    if (!user.password_hash.empty())
      co_return bad_request("password and password_hash cannot be given together");
    user.password_hash = auth::hash_password(password);
    user.hashing_algorithm = auth::sha256_algorithm;
  }
  co_return co_await answer_change(definitions, std::move(user));
}

boost::asio::awaitable<Response> delete_user(Definitions& definitions, Request request) {
  co_return co_await answer_change(definitions, catalog::DeleteUser{request.at("name")});
}

boost::asio::awaitable<Response> put_permission(Definitions& definitions, Request request) {
  const auto members = members_of(request);
  if (!members) co_return members.error();
  for (const char* name : {"configure", "write", "read"})
    if (!members->contains(name)) co_return bad_request(std::string("key_missing: ") + name);
  if (auto unknown = unknown_user(definitions, request.at("user"))) co_return *std::move(unknown);
  co_return co_await answer_change(
      definitions, catalog::PutPermission{request.at("vhost"), request.at("user"),
                                          text_of(*members, "configure"),
                                          text_of(*members, "write"), text_of(*members, "read")});
}

boost::asio::awaitable<Response> delete_permission(Definitions& definitions, Request request) {
  const auto catalog = definitions.catalog();
  if (!catalog || !catalog->permission(request.at("user"), request.at("vhost")))
    co_return not_found();
  co_return co_await answer_change(
      definitions, catalog::DeletePermission{request.at("vhost"), request.at("user")});
}

}  // namespace warren::http
