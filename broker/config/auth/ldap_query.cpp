#include "broker/config/auth/ldap_query.h"

#include <fmt/format.h>

#include <algorithm>
#include <span>

#include "broker/base/pattern.h"
#include "broker/config/rabbitmq/erlang_term.h"

namespace warren::config {

namespace {

using Form = LdapQuery::Form;

constexpr std::string_view ldap_variables[] = {
    "username",          "user_dn",     "vhost",     "resource", "name",
    "permission",        "routing_key", "ad_domain", "ad_user",  "variable_map.username",
    "variable_map.vhost"};

std::unexpected<std::string> unsupported_query(const Term& term, std::string_view expected) {
  return std::unexpected(
      fmt::format("{} is not supported here: expected {}", format_term(term), expected));
}

bool has_form(const Term& term, std::string_view name, std::size_t least, std::size_t most) {
  return term.kind == Term::Kind::tuple && term.items.size() > least &&
         term.items.size() <= most + 1 && term.items[0].text == name;
}

std::optional<std::string> sample_value(const std::string& variable) {
  if (std::ranges::count(ldap_variables, variable) == 0) return std::nullopt;
  return "x";
}

Parsed<LdapQuery> read_pattern(Form form, const Term& pattern) {
  if (pattern.kind == Term::Kind::text && expand_ldap_variables(pattern.text, sample_value))
    return LdapQuery{form, pattern.text};
  return unsupported_query(pattern, fmt::format("a string with no other variables than {}",
                                                fmt::join(ldap_variables, ", ")));
}

// {form, DN [, attribute [, scope]]}
Parsed<LdapQuery> read_lookup(Form form, const Term& term) {
  Parsed<LdapQuery> query = read_pattern(form, term.items[1]);
  if (!query) return query;
  query->name = term.items.size() > 2 ? term.items[2].text : "member";
  if (query->name.empty()) return unsupported_query(term.items[2], "the name of an attribute");
  if (term.items.size() < 4 || term.items[3].text == "subtree") return query;
  constexpr std::string_view one_level[] = {"singlelevel", "single_level", "onelevel", "one_level"};
  if (std::ranges::count(one_level, term.items[3].text) == 0)
    return unsupported_query(term.items[3], "subtree or single_level");
  query->one_level = true;
  return query;
}

Parsed<LdapQuery> read_string(const Term& term) {
  if (has_form(term, "attribute", 2, 2)) return read_lookup(Form::attribute, term);
  return read_pattern(Form::string, has_form(term, "string", 1, 1) ? term.items[1] : term);
}

Parsed<LdapQuery> read_operands(Form form, std::span<const Term> terms,
                                Parsed<LdapQuery> (*read)(const Term&)) {
  LdapQuery query{form};
  for (const Term& term : terms) {
    Parsed<LdapQuery> operand = read(term);
    if (!operand) return operand;
    query.operands.push_back(*std::move(operand));
  }
  return query;
}

Parsed<LdapQuery> read_match(std::span<const Term> terms) {
  Parsed<LdapQuery> query = read_operands(Form::match, terms, read_string);
  if (!query || query->operands[1].form != Form::string) return query;
  if (Pattern::compile(*expand_ldap_variables(query->operands[1].text, sample_value))) return query;
  return unsupported_query(terms[1], "a valid regular expression");
}

Parsed<LdapQuery> read_condition(const Term& term);

Parsed<LdapQuery> read_case(const Term& term) {
  if (term.kind != Term::Kind::tuple || term.items.size() != 3 ||
      !sample_value(term.items[0].text) || !term.items[1].is_scalar())
    return unsupported_query(term, "{variable, value, query}");
  Parsed<LdapQuery> query = read_condition(term.items[2]);
  if (!query) return query;
  return LdapQuery{Form::one_case, term.items[1].text, term.items[0].text, {*std::move(query)}};
}

Parsed<LdapQuery> read_condition(const Term& term) {
  const std::span<const Term> items = term.items;
  const auto has_list = [&](std::string_view name) {
    return has_form(term, name, 1, 1) && items[1].kind == Term::Kind::list;
  };
  if (has_form(term, "constant", 1, 1) && (items[1].text == "true" || items[1].text == "false"))
    return LdapQuery{items[1].text == "true" ? Form::allow : Form::deny};
  if (has_form(term, "exists", 1, 1)) return read_pattern(Form::exists, items[1]);
  if (has_form(term, "in_group", 1, 2)) return read_lookup(Form::in_group, term);
  if (has_form(term, "in_group_nested", 1, 3)) return read_lookup(Form::in_group_nested, term);
  if (has_list("for")) return read_operands(Form::for_cases, items[1].items, read_case);
  if (has_list("and")) return read_operands(Form::all_of, items[1].items, read_condition);
  if (has_list("or")) return read_operands(Form::any_of, items[1].items, read_condition);
  if (has_form(term, "not", 1, 1))
    return read_operands(Form::negation, items.last(1), read_condition);
  if (has_form(term, "equals", 2, 2))
    return read_operands(Form::equals, items.last(2), read_string);
  if (has_form(term, "match", 2, 2)) return read_match(items.last(2));
  return unsupported_query(term,
                           "a query: constant, exists, in_group, in_group_nested, for, 'and', "
                           "'or', 'not', equals or match");
}

Parsed<Term> read_whole_term(std::string_view text) {
  auto term = take_term(text);
  if (!term) return std::unexpected(term.error().text);
  if (text.find_first_not_of(". \t\n") != text.npos)
    return std::unexpected("text follows the query: combine queries with 'and' or 'or'");
  return *std::move(term);
}

}  // namespace

Parsed<LdapQuery> parse_ldap_query(std::string_view text) {
  const Parsed<Term> term = read_whole_term(text);
  if (!term) return std::unexpected(term.error());
  return read_condition(*term);
}

Parsed<LdapTagQueries> parse_ldap_tag_queries(std::string_view text) {
  const Parsed<Term> list = read_whole_term(text);
  if (!list) return std::unexpected(list.error());
  if (list->kind != Term::Kind::list || !std::ranges::all_of(list->items, &Term::is_property))
    return unsupported_query(*list, "[{tag, query}, ...]");
  LdapTagQueries queries;
  for (const Term& pair : list->items) {
    Parsed<LdapQuery> query = read_condition(pair.items[1]);
    if (!query) return std::unexpected(query.error());
    queries.emplace_back(pair.items[0].text, *std::move(query));
  }
  return queries;
}

std::optional<std::string> expand_ldap_variables(
    std::string_view pattern,
    const std::function<std::optional<std::string>(const std::string& name)>& value_of) {
  std::string out;
  for (std::size_t open = pattern.find("${"); open != pattern.npos; open = pattern.find("${")) {
    const std::size_t close = pattern.find('}', open);
    if (close == pattern.npos) return std::nullopt;
    const auto value = value_of(std::string(pattern.substr(open + 2, close - open - 2)));
    if (!value) return std::nullopt;
    out.append(pattern.substr(0, open)).append(*value);
    pattern.remove_prefix(close + 1);
  }
  return out.append(pattern);
}

}  // namespace warren::config
