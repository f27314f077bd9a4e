#include "broker/auth_backends/fingerprint.h"

#include <fmt/format.h>
#include <openssl/hmac.h>
#include <openssl/rand.h>

#include <string>

#include "broker/base/check.h"

namespace warren::auth_backends {

Fingerprint fingerprint_of(const std::vector<std::string_view>& parts) {
  static const Fingerprint key = [] {
    Fingerprint random{};
    CHECK(RAND_bytes(random.data(), random.size()) == 1);
    return random;
  }();
  std::string input;
  for (const std::string_view part : parts)
    input += fmt::format("{}:{}", part.size(), part);
  Fingerprint out{};
  CHECK(HMAC(EVP_sha256(), key.data(), key.size(),
             reinterpret_cast<const unsigned char*>(input.data()), input.size(), out.data(),
             nullptr) != nullptr);
  return out;
}

Fingerprint fingerprint_of_login(const auth::Credentials& credentials,
                                 const net::ConnectionInfo& connection) {
  const std::string proof{static_cast<char>(credentials.proof)};
  std::vector<std::string_view> parts{
      credentials.user,     credentials.password,  proof,
      connection.peer_host, credentials.client_id, credentials.vhost};
  parts.insert(parts.end(), credentials.tags.begin(), credentials.tags.end());
  return fingerprint_of(parts);
}

Fingerprint fingerprint_of_request(const Fingerprint& user, const auth::AccessRequest& request) {
  std::string kind(user.begin(), user.end());
  kind += {static_cast<char>(request.resource), static_cast<char>(request.access)};
  std::vector<std::string_view> parts{kind, request.vhost, request.name, request.routing_key};
  parts.insert(parts.end(), request.extra_routing_keys.begin(), request.extra_routing_keys.end());
  return fingerprint_of(parts);
}

}  // namespace warren::auth_backends
