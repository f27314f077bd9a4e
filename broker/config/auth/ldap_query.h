// LdapQuery: a parsed query of RabbitMQ's LDAP plugin, such as {in_group, "cn=${vhost},dc=x"}.
// Unknown forms and variables are errors, because below 'not' they could grant access.
// Pure: any thread.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "broker/config/values.h"

namespace warren::config {

struct LdapQuery {
  enum class Form : std::uint8_t {
    allow,
    deny,
    exists,
    in_group,
    in_group_nested,
    for_cases,
    one_case,  // of for_cases: its operand applies if the variable `name` has the value `text`
    negation,
    all_of,
    any_of,
    equals,
    match,
    string,     // an operand of equals or match
    attribute,  // the same
  };
  Form form = Form::deny;
  std::string text;  // a DN or a string, with variables
  std::string name;  // of an attribute
  std::vector<LdapQuery> operands;
  bool one_level = false;  // in_group_nested does not search the whole subtree
};

using LdapTagQueries = std::vector<std::pair<std::string, LdapQuery>>;

Parsed<LdapQuery> parse_ldap_query(std::string_view text);
Parsed<LdapTagQueries> parse_ldap_tag_queries(std::string_view text);

// Replaces each ${name}. Values are not expanded again. Returns nothing if a variable has no value.
std::optional<std::string> expand_ldap_variables(
    std::string_view pattern,
    const std::function<std::optional<std::string>(const std::string& name)>& value_of);

}  // namespace warren::config
