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

}  // namespace warren::auth_backends
