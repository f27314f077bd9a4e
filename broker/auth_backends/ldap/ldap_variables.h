// LdapVariables: the values of ${username} and the others. Clients choose most of them, so each is
// escaped for the place where it is inserted. Pure: any thread. Source: RFC 4514 §2.4, RFC 4515 §3.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>

namespace warren::auth_backends {

class LdapVariables {
 public:
  // Sets username, and for DOMAIN\user also ad_domain and ad_user.
  explicit LdapVariables(const std::string& user);

  void set(const std::string& name, std::string_view value) { values_[name] = value; }
  std::optional<std::string> find(const std::string& name) const;

  // These return nothing if the pattern has a variable without a value.
  std::optional<std::string> fill_text(std::string_view pattern) const;
  std::optional<std::string> fill_regex(std::string_view pattern) const;
  // A pattern without "=", such as "${username}", has no structure that a value could break out of.
  // It is filled in without escaping, because the value is then a whole DN or a Windows logon name.
  std::optional<std::string> fill_dn(std::string_view pattern) const;

 private:
  std::map<std::string, std::string> values_;
};

// "(attribute=value)", in which no character of the value has a special meaning.
std::string equality_filter(std::string_view attribute, std::string_view value);

}  // namespace warren::auth_backends
