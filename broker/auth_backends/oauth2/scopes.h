// The permissions in a token's scopes, such as "read:shop/orders.*". Immutable: any thread.
// Source: the scope syntax of rabbitmq_auth_backend_oauth2.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "broker/auth/authorizer.h"

namespace warren::auth_backends {

// Returns the token's claim of that name, or an empty string.
using ClaimLookup = std::function<std::string(std::string_view name)>;

// A percent-encoded name in which * is any text, {vhost} the current vhost and {NAME} a claim. The
// value of a variable is always literal, so a user named * gains nothing.
class ScopePattern {
 public:
  // Returns nothing if it is malformed or too long, or if a claim is missing.
  static std::optional<ScopePattern> parse(std::string_view text, const ClaimLookup& claim);

  // It does not allocate.
  bool matches(std::string_view name, std::string_view vhost) const;

 private:
  std::u16string symbols_;  // bytes, and two further values for * and {vhost}
};

class ScopeAuthorizer final : public auth::Authorizer {
 public:
  // The scopes are without their prefix. Those that are not permissions grant nothing.
  ScopeAuthorizer(const std::vector<std::string>& scopes, const ClaimLookup& claim);

  // It always has a decision.
  std::optional<bool> check_now(const auth::AccessRequest& request) override;
  void check(const auth::AccessRequest& request, std::function<void(auth::Decision)> done) override;

 private:
  struct Grant {
    auth::Access access;
    std::vector<ScopePattern> patterns;  // of the vhost, the name and perhaps the routing key
  };

  void add(auth::Access access, std::string_view path, const ClaimLookup& claim);
  bool allows(const auth::AccessRequest& request, std::string_view routing_key) const;

  std::vector<Grant> grants_;
};

}  // namespace warren::auth_backends
