#include "broker/base/secrets.h"

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstring>
#include <utility>
#include <vector>

namespace warren {

namespace {

constexpr std::string_view scheme_separator = "://";

// Whether the text, which follows "://", has no account, or ends with a host behind its account.
bool reaches_host(std::string_view text) {
  if (text.contains('@') || text.starts_with('[')) return true;
  const std::string_view authority = text.substr(0, text.find_first_of("/?"));
  const std::size_t colon = authority.find(':');
  return colon == text.npos || (colon + 1 < authority.size() &&
                                authority.find_first_not_of("0123456789", colon + 1) == text.npos);
}

// `uri` is the text after "://". Appends views into it, which are in order and do not overlap.
void find_secrets_in_uri(std::string_view uri, std::vector<std::string_view>& secrets) {
  std::vector<std::pair<std::size_t, std::size_t>> ranges;
  std::size_t at = uri.rfind('@');
  for (std::size_t start = uri.find_first_of("?&"); start != uri.npos;) {
    std::size_t end = uri.find_first_of("?&=", start + 1);
    if (end != uri.npos && uri[end] == '=' &&
        is_secret_name(uri.substr(start + 1, end - start - 1))) {
      const std::size_t value = end + 1;
      end = std::min(uri.find('&', value), uri.size());
      ranges.emplace_back(value, end);
      if (value <= at && at < end && reaches_host(uri.substr(0, start))) at = uri.rfind('@', start);
    }
    start = uri.find_first_of("?&", end);
  }
  if (const std::size_t colon = uri.find(':'); at != uri.npos && colon < at)
    ranges.emplace_back(colon + 1, at);
  std::ranges::sort(ranges);
  for (auto range = ranges.begin(); range != ranges.end();) {
    auto [start, end] = *range;
    for (; range != ranges.end() && range->first <= end; ++range)
      end = std::max(end, range->second);
    secrets.push_back(uri.substr(start, end - start));
  }
}

// Where the next URI of a list begins. Any other "://" may be part of a password.
std::size_t end_of_uri(std::string_view text, std::string_view terminators) {
  constexpr std::array<std::string_view, 6> schemes{"amqp://",  "amqps://", "http://",
                                                    "https://", "ldap://",  "ldaps://"};
  for (std::size_t at = 0; at < text.size(); ++at) {
    if (terminators.contains(text[at])) return at;
    const auto follows = [&](std::string_view one) { return text.substr(at + 1).starts_with(one); };
    if (std::string_view(" ,;'").contains(text[at]) && std::ranges::any_of(schemes, follows))
      return at;
  }
  return text.size();
}

std::vector<std::string_view> find_uri_secrets(std::string_view text) {
  std::vector<std::string_view> secrets;
  // A quote ends a URI only in a text that quotes it, such as JSON. Elsewhere it may be part of a
  // password.
  const char* const terminators = text.find('"') < text.find(scheme_separator) ? "\"\n" : "\n";
  while (text.contains(scheme_separator)) {
    text.remove_prefix(text.find(scheme_separator) + scheme_separator.size());
    const std::size_t end = end_of_uri(text, terminators);
    find_secrets_in_uri(text.substr(0, end), secrets);
    text.remove_prefix(end);
  }
  return secrets;
}

// The value in "key=value", "--key=value" or "--set=key=value", if the key names a secret.
std::string_view assigned_secret(std::string_view argument) {
  for (std::size_t at = argument.find('='); at != argument.npos; at = argument.find('=', at + 1))
    if (is_secret_name(argument.substr(0, at))) return argument.substr(at + 1);
  return {};
}

}  // namespace

bool is_secret_name(std::string_view name) {
  constexpr std::array<std::string_view, 7> words{"password", "pass",   "passphrase", "secret",
                                                  "token",    "cookie", "apikey"};
  std::string small(name);
  for (char& c : small)
    if (c >= 'A' && c <= 'Z') c = static_cast<char>(c - 'A' + 'a');
  const std::string_view last = std::string_view(small).substr(small.find_last_of("._-=") + 1);
  return std::ranges::find(words, last) != words.end() || small.ends_with("password_hash") ||
         small.ends_with("secret_key") || small.ends_with("api_key");
}

std::string without_uri_secrets(std::string_view text) {
  std::string shown;
  std::size_t copied = 0;
  for (const std::string_view secret : find_uri_secrets(text)) {
    const auto start = static_cast<std::size_t>(secret.data() - text.data());
    shown.append(text.substr(copied, start - copied)).append(hidden_secret);
    copied = start + secret.size();
  }
  return shown.append(text.substr(copied));
}

void hide_secret_arguments(std::span<char* const> arguments) {
  bool follows_secret_option = false;
  for (char* const argument : arguments) {
    const std::string_view text = argument;
    std::vector<std::string_view> secrets = find_uri_secrets(text);
    secrets.push_back(follows_secret_option ? text : assigned_secret(text));
    follows_secret_option = text.starts_with("--") && !text.contains('=') && is_secret_name(text);
    for (const std::string_view secret : secrets)
      if (!secret.empty()) std::memset(argument + (secret.data() - argument), '*', secret.size());
  }
}

}  // namespace warren
