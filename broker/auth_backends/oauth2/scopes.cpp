#include "broker/auth_backends/oauth2/scopes.h"

#include <algorithm>
#include <charconv>
#include <utility>

#include "broker/auth_backends/request_words.h"
#include "broker/config/values.h"

namespace warren::auth_backends {

namespace {

constexpr char16_t any_text_symbol = 256, vhost_symbol = 257;
// A name has at most 255 bytes, so a longer pattern is of no use.
constexpr std::size_t max_pattern_symbols = 512;

// Removes one character, escape or variable from `text`. Returns nothing if it is invalid.
std::u16string take_symbols(std::string_view& text, const ClaimLookup& claim) {
  unsigned char byte = text.front();
  text.remove_prefix(1);
  if (byte == '*') return {any_text_symbol};
  if (byte == '+') return u" ";
  if (byte == '%') {
    if (text.size() < 2 ||
        std::from_chars(text.data(), text.data() + 2, byte, 16).ptr != text.data() + 2)
      return {};
    text.remove_prefix(2);
    return {byte};
  }
  if (byte != '{') return {byte};
  if (!text.contains('}')) return {};
  const std::string_view variable = text.substr(0, text.find('}'));
  text.remove_prefix(variable.size() + 1);
  if (variable == "vhost") return {vhost_symbol};
  std::u16string value;
  for (const unsigned char c : claim(variable))
    value += c;
  return value;
}

}  // namespace

std::optional<ScopePattern> ScopePattern::parse(std::string_view text, const ClaimLookup& claim) {
  ScopePattern pattern;
  while (!text.empty()) {
    const std::u16string symbols = take_symbols(text, claim);
    pattern.symbols_ += symbols;
    if (symbols.empty() || pattern.symbols_.size() > max_pattern_symbols) return std::nullopt;
  }
  return pattern;
}

// After a mismatch only the latest * needs to take one more byte, so the time is at most quadratic.
bool ScopePattern::matches(std::string_view name, std::string_view vhost) const {
  std::u16string_view rest = symbols_, rest_after_star;
  std::string_view name_after_star;
  while (!rest.empty() || !name.empty()) {
    if (rest.starts_with(any_text_symbol)) {
      if (rest.size() == 1) return true;
      rest_after_star = rest.substr(1);
      name_after_star = name;
    } else if (rest.starts_with(vhost_symbol) && name.starts_with(vhost)) {
      name.remove_prefix(vhost.size());
    } else if (!name.empty() && rest.starts_with(static_cast<unsigned char>(name.front()))) {
      name.remove_prefix(1);
    } else {
      if (name_after_star.empty()) return false;
      name_after_star.remove_prefix(1);
      name = name_after_star;
      rest = rest_after_star;
      continue;
    }
    rest.remove_prefix(1);
  }
  return true;
}

ScopeAuthorizer::ScopeAuthorizer(const std::vector<std::string>& scopes, const ClaimLookup& claim) {
  for (const auth::Access access :
       {auth::Access::write, auth::Access::read, auth::Access::configure}) {
    const std::string prefix = std::string(word_for(access)) + ":";
    for (const std::string_view scope : scopes)
      if (scope.starts_with(prefix)) add(access, scope.substr(prefix.size()), claim);
  }
}

void ScopeAuthorizer::add(auth::Access access, std::string_view path, const ClaimLookup& claim) {
  const std::vector<std::string_view> parts = config::split(path, '/');
  if (parts.size() != 2 && parts.size() != 3) return;
  Grant grant{access};
  for (const std::string_view part : parts) {
    std::optional<ScopePattern> pattern = ScopePattern::parse(part, claim);
    if (!pattern) return;
    grant.patterns.push_back(*std::move(pattern));
  }
  grants_.push_back(std::move(grant));
}

bool ScopeAuthorizer::allows(const auth::AccessRequest& request,
                             std::string_view routing_key) const {
  return std::ranges::any_of(grants_, [&](const Grant& grant) {
    const auto matches = [&](std::size_t part, std::string_view name) {
      return part < grant.patterns.size() && grant.patterns[part].matches(name, request.vhost);
    };
    if (request.resource == auth::Resource::vhost) return matches(0, request.vhost);
    return grant.access == request.access && matches(0, request.vhost) &&
           matches(1, request.name) &&
           (request.resource != auth::Resource::topic || matches(2, routing_key));
  });
}

std::optional<bool> ScopeAuthorizer::check_now(const auth::AccessRequest& request) {
  return allows(request, request.routing_key) &&
         std::ranges::all_of(request.extra_routing_keys,
                             [&](const std::string& key) { return allows(request, key); });
}

void ScopeAuthorizer::check(const auth::AccessRequest& request,
                            std::function<void(auth::Decision)> done) {
  done(auth::decision_of(*check_now(request)));
}

}  // namespace warren::auth_backends
