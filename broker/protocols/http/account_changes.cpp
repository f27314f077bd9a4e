// PUT and DELETE of /api/users/name and /api/permissions/vhost/user, and what helps with users; for
// administrators.
#include <boost/json/array.hpp>
#include <boost/json/object.hpp>
#include <boost/json/serialize.hpp>
#include <set>

#include "broker/auth/password.h"
#include "broker/protocols/http/definition_json.h"
#include "broker/protocols/http/listing.h"
#include "broker/protocols/http/resources.h"

namespace warren::http {

namespace json = boost::json;

namespace {

// Empty where there is none.
json::object object_at(const json::object& members, std::string_view name) {
  const json::value* value = members.if_contains(name);
  return value != nullptr && value->is_object() ? value->get_object() : json::object();
}

}  // namespace

boost::asio::awaitable<Response> put_user(Definitions& definitions, Request request) {
  auto members = members_of(request);
  if (!members) co_return members.error();
  // Of the releases before tags.
  if (const json::value* administrator = members->if_contains("administrator"))
    members->emplace("tags", *administrator == true ? "administrator" : "");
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
  const Response made = co_await answer_change(definitions, std::move(user));
  if (made.status >= 300) co_return made;
  request.part["user"] = request.at("name");
  for (const auto& [name, value] : object_at(*members, "limits")) {
    request.part["limit"] = name;
    request.body = json::serialize(json::object{{"value", value}});
    const Response limited = co_await put_user_limit(definitions, request);
    if (limited.status >= 300) co_return limited;
  }
  for (const auto& [vhost, permission] : object_at(*members, "permissions")) {
    request.part["vhost"] = vhost;
    request.body = json::serialize(permission);
    const Response permitted = co_await put_permission(definitions, request);
    if (permitted.status >= 300) co_return permitted;
  }
  co_return made;
}

boost::asio::awaitable<Response> delete_user(Definitions& definitions, Request request) {
  co_return co_await answer_change(definitions, catalog::DeleteUser{request.at("name")});
}

// Those that are not there are passed over.
boost::asio::awaitable<Response> delete_users(Definitions& definitions, Request request) {
  const auto members = members_of(request);
  if (!members) co_return members.error();
  const json::value* names = members->if_contains("users");
  const auto is_name = [](const json::value& name) { return name.is_string(); };
  if (names == nullptr || !names->is_array() || !std::ranges::all_of(names->get_array(), is_name))
    co_return bad_request("users must be an array of names");
  for (const json::value& name : names->get_array()) {
    const Response gone =
        co_await answer_change(definitions, catalog::DeleteUser{std::string(name.get_string())});
    if (gone.status >= 300 && gone.status != 404) co_return gone;
  }
  co_return Response{204, nullptr};
}

boost::asio::awaitable<Response> get_users_without_permissions(Definitions& definitions,
                                                               Request request) {
  json::array rows;
  if (const auto catalog = definitions.catalog()) {
    std::set<std::string> permitted;
    catalog->for_each_permission([&](const auto& one) { permitted.insert(one.user); });
    catalog->for_each_user([&](const catalog::UserInfo& user) {
      if (!permitted.contains(user.name)) rows.push_back(user_json(*catalog, user));
    });
  }
  co_return list_response(request, std::move(rows));
}

boost::asio::awaitable<Response> get_password_hash(Definitions&, Request request) {
  co_return Response{200, json::object{{"ok", auth::hash_password(request.at("password"))}}};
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
