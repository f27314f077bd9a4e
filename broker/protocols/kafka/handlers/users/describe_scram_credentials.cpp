// Handles DescribeUserScramCredentials.
#include <algorithm>
#include <cstddef>
#include <map>
#include <string>
#include <string_view>

#include "broker/auth/scram/scram_keys.h"
#include "broker/protocols/kafka/codec/messages/scram_credentials.h"
#include "broker/protocols/kafka/handlers/handlers.h"

namespace warren::kafka {

namespace {

// A user of the catalog may have lost the tag since its login.
bool may_list_users(const auth::Identity& caller, const catalog::Snapshot& catalog) {
  if (!caller.has_tag("administrator")) return false;
  if (caller.authorizer) return true;
  const catalog::UserInfo* user = catalog.user(caller.name);
  return user != nullptr && std::ranges::count(user->tags, "administrator") > 0;
}

DescribeUserScramCredentialsResponse::User describe_scram_user(const catalog::Snapshot& catalog,
                                                               const std::string& name,
                                                               std::size_t mentions) {
  if (mentions > 1) return {name, ErrorCode::duplicate_resource, "the request repeats this user"};
  const catalog::UserInfo* user = catalog.user(name);
  if (user == nullptr) return {name, ErrorCode::resource_not_found, "there is no such user"};
  if (user->scram_keys.empty())
    return {name, ErrorCode::resource_not_found,
            "the user has no SCRAM keys: set its password with 'warrenctl change_password'"};
  return {.name = name,
          .credentials = {{ScramMechanism::sha256, auth::scram_iterations},
                          {ScramMechanism::sha512, auth::scram_iterations}}};
}

}  // namespace

void handle(const Call<DescribeUserScramCredentialsRequest>& call) {
  const catalog::Snapshot& catalog = call.context().catalog();
  if (!may_list_users(call.context().client.login().user(), catalog))
    return call.answer({.error = ErrorCode::cluster_authorization_failed,
                        .message = "describing users needs the tag 'administrator'"});
  std::map<std::string_view, std::size_t> mentions;
  if (const auto& named = call.request().users)
    for (const auto& user : *named)
      ++mentions[user.name];
  if (mentions.empty())
    catalog.for_each_user([&](const catalog::UserInfo& user) {
      if (!user.scram_keys.empty()) ++mentions[user.name];
    });
  DescribeUserScramCredentialsResponse response;
  for (const auto& [name, count] : mentions)
    response.users.push_back(describe_scram_user(catalog, std::string(name), count));
  call.answer(response);
}

}  // namespace warren::kafka
