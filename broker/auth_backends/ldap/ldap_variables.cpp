#include "broker/auth_backends/ldap/ldap_variables.h"

#include <fmt/format.h>

#include "broker/base/pattern.h"
#include "broker/config/auth/ldap_query.h"

namespace warren::auth_backends {

namespace {

// DNs and filters both accept any byte as a backslash and two hexadecimal digits.
std::string escape_for_ldap(std::string_view value, std::string_view special) {
  std::string out;
  for (std::size_t i = 0; i < value.size(); ++i) {
    const auto byte = static_cast<unsigned char>(value[i]);
    const bool is_outer_space = byte == ' ' && (i == 0 || i + 1 == value.size());
    if (byte < ' ' || is_outer_space || special.contains(value[i]))
      out += fmt::format("\\{:02x}", byte);
    else
      out += value[i];
  }
  return out;
}

}  // namespace

LdapVariables::LdapVariables(const std::string& user) {
  set("username", user);
  if (const std::size_t slash = user.find('\\'); slash != user.npos) {
    set("ad_domain", user.substr(0, slash));
    set("ad_user", user.substr(slash + 1));
  }
}

std::optional<std::string> LdapVariables::find(const std::string& name) const {
  const auto found = values_.find(name);
  return found == values_.end() ? std::nullopt : std::optional(found->second);
}

std::optional<std::string> LdapVariables::fill_text(std::string_view pattern) const {
  return config::expand_ldap_variables(pattern, std::bind_front(&LdapVariables::find, this));
}

std::optional<std::string> LdapVariables::fill_regex(std::string_view pattern) const {
  return config::expand_ldap_variables(
      pattern, [this](const std::string& name) { return find(name).transform(Pattern::quote); });
}

std::optional<std::string> LdapVariables::fill_dn(std::string_view pattern) const {
  auto dn = config::expand_ldap_variables(pattern, [&](const std::string& name) {
    std::optional<std::string> value = find(name);
    if (value && pattern.contains('=') && name != "user_dn")
      value = escape_for_ldap(*value, "\"#+,;<=>\\");
    return value;
  });
  // The library would cut it at a zero byte, and the empty DN means an anonymous user.
  if (dn && (dn->empty() || dn->contains('\0'))) return std::nullopt;
  return dn;
}

std::string equality_filter(std::string_view attribute, std::string_view value) {
  return fmt::format("({}={})", attribute, escape_for_ldap(value, "*()\\"));
}

}  // namespace warren::auth_backends
