// LdapConnection: a connection to one LDAP server, through OpenLDAP's library. Its calls block
// until the deadline at most. Referrals are not followed. One thread at a time. Source: RFC 4511.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "broker/auth_backends/worker_pool.h"
#include "broker/config/auth/auth_settings.h"
#include "broker/config/endpoint.h"

struct ldap;

namespace warren::auth_backends {

struct LdapSearch {
  enum class Scope : std::uint8_t { base, one_level, subtree };
  std::string base;
  Scope scope = Scope::base;
  std::string filter = "(objectClass=*)";
  std::string attribute;  // whose values are wanted; empty: the entries' DNs
};

class LdapConnection {
 public:
  // Call it before any threads use the library.
  static void initialize_library();
  static Result<LdapConnection> open(const config::Endpoint& server,
                                     const config::LdapSettings& settings, Deadline deadline);

  void set_deadline(Deadline deadline) { deadline_ = deadline; }
  // With two empty strings, the connection becomes anonymous.
  Result<void> bind(const std::string& dn, const std::string& password);
  // A base that does not exist is an error.
  Result<std::vector<std::string>> search(const LdapSearch& search);
  // Set once the server has failed to answer. All further calls fail.
  const std::optional<Error>& failure() const { return failure_; }

 private:
  struct Unbind {
    void operator()(ldap* handle) const;
  };

  LdapConnection(ldap* handle, Deadline deadline) : handle_(handle), deadline_(deadline) {}
  Result<void> start_tls(const config::LdapSettings& settings, const std::string& host);
  Result<void> call(std::string_view what, const std::function<int()>& operation);

  std::unique_ptr<ldap, Unbind> handle_;
  Deadline deadline_;
  std::optional<Error> failure_;
};

// A spelling in which equal DNs are equal strings, as far as case, spaces and escapes go.
std::string normalized_dn(const std::string& dn);

}  // namespace warren::auth_backends
