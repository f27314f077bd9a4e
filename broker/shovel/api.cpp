#include "broker/shovel/api.h"

#include <boost/json/serialize.hpp>

namespace warren::shovel {

namespace {

Outcome<json::value> body_of(const Api& api, const std::string& path, Outcome<Api::Answer> answer) {
  if (!answer) return std::unexpected(answer.error());
  if (answer->status < 300) return std::move(answer->body);
  if (answer->status == 401)
    return fault("{} refuses user '{}': a move needs an administrator and its password", api.name,
                 api.account.user);
  return fault("{} answers {} to /api/{}: {}", api.name, answer->status, path,
               text_at(answer->body, "reason"));
}

}  // namespace

Outcome<Api::Answer> Api::ask(std::string method, const std::string& path,
                              const json::value& body) const {
  Outcome<Answer> answer = send(
      account, {std::move(method), "/api/" + path, body.is_null() ? "" : json::serialize(body)});
  if (!answer) return fault("{} does not answer: {}", name, answer.error());
  return answer;
}

Outcome<json::value> Api::get(const std::string& path) const {
  return body_of(*this, path, ask("GET", path));
}

Outcome<> Api::put(const std::string& path, const json::value& body) const {
  return without_value(body_of(*this, path, ask("PUT", path, body)));
}

Outcome<> Api::remove(const std::string& path) const {
  Outcome<Answer> answer = ask("DELETE", path);
  if (answer && answer->status == 404) return {};
  return without_value(body_of(*this, path, std::move(answer)));
}

}  // namespace warren::shovel
