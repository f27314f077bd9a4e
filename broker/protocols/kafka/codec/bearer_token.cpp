#include "broker/protocols/kafka/codec/bearer_token.h"

#include <algorithm>

namespace warren::kafka {

namespace {

// Empty unless the scheme is "Bearer", in any case.
std::string_view token_of_authorization(std::string_view value) {
  constexpr std::string_view scheme = "bearer ";
  const auto lowercase = [](char c) {
    return c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c;
  };
  if (!std::ranges::equal(value.substr(0, scheme.size()), scheme, {}, lowercase)) return {};
  return value.substr(std::min(value.find_first_not_of(' ', scheme.size()), value.size()));
}

}  // namespace

std::optional<BearerToken> parse_bearer_token(std::string_view message) {
  constexpr char separator = '\1';
  if (!(message.starts_with("n,") || message.starts_with("y,")) || !message.ends_with("\1\1"))
    return std::nullopt;
  message.remove_suffix(1);
  message.remove_prefix(message.find(separator) + 1);
  BearerToken parsed;
  while (!message.empty()) {
    const std::string_view pair = message.substr(0, message.find(separator));
    message.remove_prefix(pair.size() + 1);
    const std::size_t equals = pair.find('=');
    if (equals == std::string_view::npos) return std::nullopt;
    const std::string_view key = pair.substr(0, equals), value = pair.substr(equals + 1);
    if (key == "auth") parsed.token = token_of_authorization(value);
    if (key == "vhost") parsed.vhost = value;
  }
  return parsed.token.empty() ? std::nullopt : std::optional(parsed);
}

}  // namespace warren::kafka
