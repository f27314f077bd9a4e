#include "broker/base/secrets.h"

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstring>
#include <vector>

namespace warren {

namespace {

// `uri` is the text after "://". Appends views into it, in order.
void find_secrets_in_uri(std::string_view uri, std::vector<std::string_view>& secrets) {
  std::vector<std::string_view> in_query;
  std::size_t account_limit = uri.size();
  for (std::size_t start = uri.find('?'); start != uri.npos;) {
    const std::size_t end = uri.find('&', start + 1);
    const std::string_view parameter = uri.substr(start + 1, end - start - 1);
    const std::size_t equals = parameter.find('=');
    if (equals != uri.npos && is_secret_name(parameter.substr(0, equals))) {
      in_query.push_back(parameter.substr(equals + 1));
      account_limit = std::min(account_limit, start);
    }
    start = end;
  }
  const std::size_t colon = uri.find(':'), at = uri.rfind('@', account_limit);
  if (at != uri.npos && colon < at) secrets.push_back(uri.substr(colon + 1, at - colon - 1));
  secrets.insert(secrets.end(), in_query.begin(), in_query.end());
}

std::vector<std::string_view> find_uri_secrets(std::string_view text) {
  constexpr std::string_view separator = "://";
  std::vector<std::string_view> secrets;
  // A quote ends a URI only in a text that quotes it, such as JSON. Elsewhere it may be part of a
  // password.
  const char* const terminators = text.find('"') < text.find(separator) ? "\"\n" : "\n";
  for (std::size_t at = text.find(separator); at != text.npos;) {
    text.remove_prefix(at + separator.size());
    at = text.find(separator);
    const std::string_view uri = text.substr(0, at);
    find_secrets_in_uri(uri.substr(0, uri.find_first_of(terminators)), secrets);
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
