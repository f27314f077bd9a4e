// LdapEvaluator: answers queries about one user. A query has no answer if it names an entry that
// does not exist or cannot be read, or a variable without a value. 'not' does not turn that into
// permission. It blocks; one thread at a time.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "broker/auth_backends/ldap/ldap_connection.h"
#include "broker/auth_backends/ldap/ldap_variables.h"
#include "broker/config/auth/ldap_query.h"

namespace warren::auth_backends {

class LdapEvaluator {
 public:
  // The arguments must outlive it. REQUIRES: the variable user_dn is set.
  LdapEvaluator(LdapConnection& connection, const config::LdapSettings& settings,
                const LdapVariables& variables)
      : connection_(connection), settings_(settings), variables_(variables) {}

  bool allows(const config::LdapQuery& query) { return evaluate(query).value_or(false); }

 private:
  using Answer = std::optional<bool>;
  using Values = std::optional<std::vector<std::string>>;

  Answer evaluate(const config::LdapQuery& query);
  // `decisive` is the answer of one operand that decides the whole query.
  Answer combine(const config::LdapQuery& query, bool decisive);
  Answer choose_case(const config::LdapQuery& query);
  Answer compare(const config::LdapQuery& query);
  Answer has_entry(const std::string& dn_pattern, const LdapSearch& search);
  Answer is_in_nested_group(const config::LdapQuery& query);
  Values values_of(const config::LdapQuery& operand, bool as_regex);
  Values read_entry(const std::string& dn_pattern, LdapSearch search);
  Values find(const LdapSearch& search);

  LdapConnection& connection_;
  const config::LdapSettings& settings_;
  const LdapVariables& variables_;
};

}  // namespace warren::auth_backends
