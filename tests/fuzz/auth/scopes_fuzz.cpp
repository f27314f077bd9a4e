// OAuth 2 scopes. The input's lines are a pattern, a name, a vhost and a claim. The matcher must
// agree with a plain reference, and no claim may act as a wildcard. The whole input is also read as
// a token, as a token's claims, and as a signing key.
#include <cstddef>
#include <cstdint>
#include <set>
#include <string>

#include "broker/auth_backends/oauth2/claims.h"
#include "broker/auth_backends/oauth2/scopes.h"
#include "broker/auth_backends/oauth2/signing_key.h"
#include "broker/auth_backends/oauth2/token.h"
#include "broker/base/check.h"
#include "broker/config/values.h"
#include "broker/json/fields.h"

using namespace warren;
using auth_backends::ScopePattern;

namespace {

struct Sample {
  std::string pattern, name, vhost, claim;
};

// Tracks every length of the name that the pattern so far can match. REQUIRES: a valid pattern.
bool reference_matches(const Sample& sample) {
  const auto& [pattern, name, vhost, claim] = sample;
  std::set<std::size_t> ends{0};
  for (std::size_t i = 0; i < pattern.size() && !ends.empty(); ++i) {
    const char c = pattern[i];
    std::string literal(1, c == '+' ? ' ' : c);
    if (c == '%') {
      literal[0] = static_cast<char>(std::stoi(pattern.substr(i + 1, 2), nullptr, 16));
      i += 2;
    } else if (c == '{') {
      literal = pattern.substr(i, 7) == "{vhost}" ? vhost : claim;
      i = pattern.find('}', i);
    }
    std::set<std::size_t> next;
    for (std::size_t at = *ends.begin(); at <= name.size(); ++at)
      if (c == '*')
        next.insert(at);
      else if (ends.contains(at) && name.compare(at, literal.size(), literal) == 0)
        next.insert(at + literal.size());
    ends = next;
  }
  return ends.contains(name.size());
}

void check_sample(const Sample& sample) {
  const auto claim = [&](std::string_view) { return sample.claim; };
  if (const auto pattern = ScopePattern::parse(sample.pattern, claim))
    CHECK(pattern->matches(sample.name, sample.vhost) == reference_matches(sample));
  auth_backends::ScopeAuthorizer reader({"read:" + sample.pattern, "write:*/{sub}"}, claim);
  if (*reader.check_now({sample.vhost, auth::Resource::queue, auth::Access::write, sample.name}))
    CHECK(sample.name == sample.claim);
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const std::string text(reinterpret_cast<const char*>(data), size);
  auto lines = config::split(text, '\n');
  lines.resize(4);
  const auto line = [&](std::size_t number) { return std::string(lines[number].substr(0, 255)); };
  check_sample({line(0), line(1), line(2), line(3)});
  if (const auto token = auth_backends::Token::parse(text)) {
    static const auto key =
        auth_backends::SigningKey::from_jwk({{"kty", "oct"}, {"k", "bm8gaW5wdXQgaGFzIHRoaXM"}});
    CHECK(token->claims.is_object() && !key->verify(*token));
  }
  if (const auto key = auth_backends::SigningKey::from_jwk(json_util::parsed(text)))
    CHECK(!key->verify(*auth_backends::Token::parse("eyJhbGciOiJFUzI1NiJ9.e30.AAAA")));
  const config::ResourceServer server{.id = "r", .type = "t", .additional_scopes_key = "a.b"};
  if (const auto user = auth_backends::identity_from_claims(json_util::parsed(text), server, 0))
    CHECK(!user->name.empty() && user->authorizer->check_now({"/"}).has_value());
  return 0;
}
