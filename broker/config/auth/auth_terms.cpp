#include "broker/config/auth/auth_terms.h"

#include <fmt/format.h>

#include <algorithm>

namespace warren::config {

namespace {

// A list becomes its items, separated by spaces.
std::string spaced_text(const Term& term) {
  if (term.is_property() && term.items[0].text == "encrypted") return "encrypted:";
  std::string text = term.text;
  for (const Term& item : term.items)
    text += (text.empty() ? "" : " ") + item.text;
  return text;
}

// {pem, Text}, {pem_file, Path}, {json, Text} or {map, Jwk}.
std::string signing_key_text(const Term& key) {
  if (!key.is_property() || key.items[0].text == "encrypted") return spaced_text(key);
  if (key.items[0].text != "map") return spaced_text(key.items[1]);
  std::vector<std::string> members;
  for (const Term& member : key.items[1].items)
    if (member.is_pair() && member.items[1].kind == Term::Kind::text)
      members.push_back(
          fmt::format("\"{}\":{}", member.items[0].text, format_term(member.items[1])));
  return fmt::format("{{{}}}", fmt::join(members, ","));
}

KeysAndValues signing_key_entries(const std::string& key, const Term& map) {
  KeysAndValues entries;
  for (const Term& pair : map.items) {
    std::string name = key + ".";
    for (const char c : pair.items[0].text)
      name += c == '.' ? "\\." : std::string(1, c);
    entries.emplace_back(name, signing_key_text(pair.items[1]));
  }
  return entries;
}

KeysAndValues scope_alias_entries(const std::string& key, const Term& map) {
  KeysAndValues entries;
  for (const Term& pair : map.items) {
    const std::string name = fmt::format("{}.{}", key, entries.size() / 2 + 1);
    entries.emplace_back(name + ".alias", pair.items[0].text);
    entries.emplace_back(name + ".scope", spaced_text(pair.items[1]));
  }
  return entries;
}

}  // namespace

std::optional<KeysAndValues> translate_auth_term(const std::string& key, const Term& value) {
  const auto halves = [&](const char* first, const char* second) {
    return KeysAndValues{{key + first, spaced_text(value.items[0])},
                         {key + second, spaced_text(value.items[1])}};
  };
  if (key.starts_with("auth_ldap.queries.")) return KeysAndValues{{key, format_term(value)}};
  if (value.is_pair() && key.starts_with("auth_ldap.") && key.ends_with("_bind"))
    return halves(".user_dn", ".password");
  if (value.is_pair() && (key.contains("auth_backends.") || key == "auth_cache.cached_backend"))
    return halves(".authn", ".authz");
  if (!key.starts_with("auth_oauth2.") || value.kind != Term::Kind::list ||
      !std::ranges::all_of(value.items, &Term::is_pair))
    return std::nullopt;
  if (key.ends_with(".signing_keys")) return signing_key_entries(key, value);
  if (key.ends_with(".scope_aliases")) return scope_alias_entries(key, value);
  return std::nullopt;
}

}  // namespace warren::config
