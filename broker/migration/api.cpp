#include "broker/migration/api.h"

#include <boost/json/serialize.hpp>

namespace warren::migration {

namespace {

Outcome<json::value> body_of(const Api& api, const std::string& path,
                             Outcome<Api::Response> response) {
  if (!response) return std::unexpected(response.error());
  if (response->status < 300) return std::move(response->body);
  return std::unexpected(api.error_of(path, *response));
}

}  // namespace

Outcome<Api::Response> Api::request(std::string method, const std::string& path,
                                    const json::value& body) const {
  Outcome<Response> response = send(
      account, {std::move(method), "/api/" + path, body.is_null() ? "" : json::serialize(body)});
  if (!response) return fault("{} does not answer: {}", name, response.error());
  return response;
}

Outcome<Api::Response> Api::exchange(std::string method, const std::string& path,
                                     std::string body) const {
  Outcome<Response> response = send(account, {std::move(method), "/api/" + path, std::move(body)});
  if (!response) return fault("{} does not answer: {}", name, response.error());
  if (response->status >= 300) return std::unexpected(error_of(path, *response));
  return response;
}

std::string Api::error_of(const std::string& path, const Response& response) const {
  if (response.status == 401)
    return fmt::format(
        "{} refuses user '{}': a migration needs the name and password of an administrator", name,
        account.user);
  return fmt::format("{} returned status {} for /api/{}: {}", name, response.status, path,
                     text_at(response.body, "reason"));
}

Outcome<json::value> Api::get(const std::string& path) const {
  return body_of(*this, path, request("GET", path));
}

Outcome<> Api::put(const std::string& path, const json::value& body) const {
  return without_value(body_of(*this, path, request("PUT", path, body)));
}

Outcome<> Api::remove(const std::string& path) const {
  Outcome<Response> response = request("DELETE", path);
  if (response && response->status == 404) return {};
  return without_value(body_of(*this, path, std::move(response)));
}

}  // namespace warren::migration
