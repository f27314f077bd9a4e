// The client's message in SASL OAUTHBEARER. Pure. Source: RFC 7628 §3.1, KIP-342.
//
//   "n," ["a=" name] "," 0x01 "auth=Bearer " token 0x01 { key "=" value 0x01 } 0x01
#pragma once

#include <optional>
#include <string_view>

namespace warren::kafka {

// The views point into the message.
struct BearerToken {
  std::string_view token;
  std::optional<std::string_view> vhost;  // the extension of that name; others are ignored
};

// Returns nothing if the message is malformed.
std::optional<BearerToken> parse_bearer_token(std::string_view message);

}  // namespace warren::kafka
