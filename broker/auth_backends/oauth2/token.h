// Token: a parsed JSON Web Token. Nothing in it can be trusted before a SigningKey has verified it.
// One thread at a time. Source: RFC 7515, RFC 7519.
#pragma once

#include <cjose/jws.h>

#include <boost/json/value.hpp>
#include <cstddef>
#include <memory>
#include <string>
#include <string_view>

#include "broker/base/result.h"

namespace warren::auth_backends {

// Tells tokens from passwords by their form alone.
bool looks_like_token(std::string_view text);

// Whether the last group of this base64 text has only one character. cjose 0.6.2 aborts the process
// if padding follows such a group, so check every text before cjose decodes it.
bool is_truncated_base64(std::string_view text);

struct Token {
  static Result<Token> parse(std::string_view text);

  std::shared_ptr<cjose_jws_t> signed_data;
  std::string algorithm, key_id;
  boost::json::value claims;
  std::size_t signature_bytes = 0;
};

}  // namespace warren::auth_backends
