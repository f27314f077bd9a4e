// /api/topic-permissions[/vhost/user[/exchange]], /api/vhosts/vhost/topic-permissions and
// /api/users/user/topic-permissions; for administrators.
#include "broker/protocols/http/definitions.h"
#include "broker/protocols/http/listing.h"
#include "broker/protocols/http/resources.h"

namespace warren::http {

namespace json = boost::json;

boost::asio::awaitable<Response> get_topic_permissions(Definitions& definitions, Request request) {
  json::array rows;
  const auto catalog = definitions.catalog();
  const auto asked = [&](const char* part, const std::string& value) {
    return !request.part.contains(part) || request.at(part) == value;
  };
  if (catalog)
    catalog->for_each_topic_permission([&](const catalog::TopicPermissionInfo& info) {
      if (!asked("vhost", info.vhost) || !asked("user", info.user)) return;
      rows.push_back(json::object{{"user", info.user},
                                  {"vhost", info.vhost},
                                  {"exchange", info.exchange},
                                  {"write", info.write},
                                  {"read", info.read}});
    });
  // Terraform takes 404 for a resource that is gone.
  if (rows.empty() && request.part.contains("vhost") && request.part.contains("user"))
    co_return not_found();
  co_return list_response(request, std::move(rows));
}

boost::asio::awaitable<Response> put_topic_permission(Definitions& definitions, Request request) {
  const auto members = members_of(request);
  if (!members) co_return members.error();
  for (const char* name : {"exchange", "write", "read"})
    if (!members->contains(name)) co_return bad_request(std::string("key_missing: ") + name);
  if (auto unknown = unknown_user(definitions, request.at("user"))) co_return *std::move(unknown);
  co_return co_await answer_change(
      definitions, catalog::PutTopicPermission{
                       request.at("vhost"), request.at("user"), text_of(*members, "exchange"),
                       text_of(*members, "write"), text_of(*members, "read")});
}

boost::asio::awaitable<Response> delete_topic_permission(Definitions& definitions,
                                                         Request request) {
  catalog::DeleteTopicPermission command{request.at("vhost"), request.at("user"), std::nullopt};
  if (request.part.contains("exchange")) command.exchange = request.at("exchange");
  co_return co_await answer_change(definitions, std::move(command));
}

}  // namespace warren::http
