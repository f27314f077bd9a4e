// SigningKey: a key that verifies tokens. The key decides which algorithms are acceptable, never
// the token, so a public key cannot be used as an HMAC secret. Immutable: any thread.
// Source: RFC 7517, RFC 7518, RFC 8725 §3.1.
#pragma once

#include <cjose/jwk.h>

#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "broker/auth_backends/oauth2/token.h"

namespace warren::auth_backends {

class SigningKey {
 public:
  static Result<SigningKey> from_jwk(const boost::json::value& jwk);
  // A public key or a certificate in PEM, a JWK, or the path of a file with one of these.
  static Result<SigningKey> from_setting(const std::string& value);

  Result<void> verify(const Token& token) const;

 private:
  SigningKey() = default;

  std::shared_ptr<cjose_jwk_t> key_;
  std::vector<std::string> algorithms_;
};

}  // namespace warren::auth_backends
