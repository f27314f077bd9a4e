#include "broker/base/secrets.h"

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstring>
#include <vector>

namespace warren {

namespace {

constexpr std::string_view scheme_separator = "://";

// Returns where the value of the first secret query parameter begins, or npos.
std::size_t find_secret_parameter(std::string_view text) {
  for (std::size_t start = text.find_first_of("?&"); start != text.npos;) {
    const std::size_t end = text.find_first_of("?&=", start + 1);
    if (end != text.npos && text[end] == '=' &&
        is_secret_name(text.substr(start + 1, end - start - 1)))
      return end + 1;
    start = text.find_first_of("?&", end);
  }
  return text.npos;
}

// Returns views into the text, which are in order and do not overlap. An unescaped password can
// contain any separator, so the text is not split into URIs or parameters.
std::vector<std::string_view> find_uri_secrets(std::string_view text) {
  if (!text.contains(scheme_separator)) return {};
  text.remove_prefix(text.find(scheme_separator) + scheme_separator.size());
  const std::size_t colon = text.find(':');
  const std::size_t at = text.rfind('@');
  const std::size_t value = find_secret_parameter(text);
  std::vector<std::string_view> secrets;
  if (at != text.npos && colon < at) {
    if (value <= at) return {text.substr(std::min(colon + 1, value))};
    secrets.push_back(text.substr(colon + 1, at - colon - 1));
  }
  if (value != text.npos) secrets.push_back(text.substr(value));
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
         small.ends_with("secret_key") || small.ends_with("api_key") ||
         small.ends_with("secret_access_key") || small.ends_with("access_key_id");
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
