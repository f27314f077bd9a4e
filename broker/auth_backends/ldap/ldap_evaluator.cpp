#include "broker/auth_backends/ldap/ldap_evaluator.h"

#include <algorithm>
#include <deque>
#include <functional>
#include <set>
#include <utility>

#include "broker/base/pattern.h"
#include "broker/runtime/log.h"

namespace warren::auth_backends {

using config::LdapQuery;

LdapEvaluator::Answer LdapEvaluator::evaluate(const LdapQuery& query) {
  using enum LdapQuery::Form;
  switch (query.form) {
    case allow:
    case deny:
      return query.form == allow;
    case exists:
      return has_entry(query.text, {});
    case in_group:
      return has_entry(query.text,
                       {.filter = equality_filter(query.name, *variables_.find("user_dn"))});
    case in_group_nested:
      return is_in_nested_group(query);
    case for_cases:
      return choose_case(query);
    case negation:
      return evaluate(query.operands.front()).transform(std::logical_not());
    case all_of:
    case any_of:
      return combine(query, query.form == any_of);
    case equals:
    case match:
      return compare(query);
    case one_case:
    case string:
    case attribute:
      break;
  }
  return std::nullopt;
}

LdapEvaluator::Answer LdapEvaluator::combine(const LdapQuery& query, bool decisive) {
  Answer all = !decisive;
  for (const LdapQuery& operand : query.operands) {
    const Answer one = evaluate(operand);
    if (one == decisive) return one;
    if (!one) all.reset();
  }
  return all;
}

LdapEvaluator::Answer LdapEvaluator::choose_case(const LdapQuery& query) {
  for (const LdapQuery& one : query.operands) {
    const std::optional<std::string> value = variables_.find(one.name);
    if (!value) break;
    if (*value == one.text) return evaluate(one.operands.front());
  }
  return std::nullopt;
}

// An attribute may have several values. One that fits is enough.
LdapEvaluator::Answer LdapEvaluator::compare(const LdapQuery& query) {
  const bool is_match = query.form == LdapQuery::Form::match;
  const Values left = values_of(query.operands[0], false);
  const Values right = values_of(query.operands[1], is_match);
  if (!left || !right) return std::nullopt;
  // RabbitMQ does not compare two lists by their items, so doing that would grant more.
  if (left->size() > 1 && right->size() > 1) return !is_match && left == right;
  if (!is_match) return std::ranges::find_first_of(*left, *right) != left->end();
  for (const std::string& expression : *right) {
    const Result<Pattern> pattern = Pattern::compile(expression);
    if (!pattern) return std::nullopt;
    if (std::ranges::any_of(*left, pattern->searcher())) return true;
  }
  return false;
}

LdapEvaluator::Answer LdapEvaluator::has_entry(const std::string& dn_pattern,
                                               const LdapSearch& search) {
  const Values found = read_entry(dn_pattern, search);
  return found ? Answer(!found->empty()) : std::nullopt;
}

// Searches upwards from the user. Groups may form cycles. The deadline bounds the number of
// searches.
LdapEvaluator::Answer LdapEvaluator::is_in_nested_group(const LdapQuery& query) {
  const std::optional<std::string> wanted = variables_.fill_dn(query.text).transform(normalized_dn);
  if (!wanted) return std::nullopt;
  LdapSearch search{
      settings_.group_lookup_base.empty() ? settings_.dn_lookup_base : settings_.group_lookup_base,
      query.one_level ? LdapSearch::Scope::one_level : LdapSearch::Scope::subtree};
  std::set<std::string> seen;
  for (std::deque<std::string> members{*variables_.find("user_dn")}; !members.empty();
       members.pop_front()) {
    search.filter = equality_filter(query.name, members.front());
    const Values groups = find(search);
    if (!groups) return std::nullopt;
    for (const std::string& group : *groups)
      if (seen.insert(normalized_dn(group)).second) members.push_back(group);
    if (seen.contains(*wanted)) return true;
  }
  return read_entry(query.text, {}) ? Answer(false) : std::nullopt;
}

LdapEvaluator::Values LdapEvaluator::values_of(const LdapQuery& operand, bool as_regex) {
  if (operand.form == LdapQuery::Form::attribute)
    return read_entry(operand.text, {.attribute = operand.name});
  const auto text =
      as_regex ? variables_.fill_regex(operand.text) : variables_.fill_text(operand.text);
  return text ? Values(std::vector{*text}) : std::nullopt;
}

LdapEvaluator::Values LdapEvaluator::read_entry(const std::string& dn_pattern, LdapSearch search) {
  const std::optional<std::string> dn = variables_.fill_dn(dn_pattern);
  if (!dn) return std::nullopt;
  search.base = *dn;
  return find(search);
}

LdapEvaluator::Values LdapEvaluator::find(const LdapSearch& search) {
  Result<std::vector<std::string>> found = connection_.search(search);
  runtime::log_debug("LDAP search for {} in '{}': {}", search.filter, search.base,
                     found ? fmt::format("{} results", found->size()) : found.error().text);
  return found ? Values(*std::move(found)) : std::nullopt;
}

}  // namespace warren::auth_backends
