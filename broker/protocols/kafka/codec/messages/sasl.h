// SaslHandshake and SaslAuthenticate: the choice of a mechanism, and one round of it. Plain values.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "broker/base/bytes.h"
#include "broker/protocols/kafka/codec/api.h"
#include "broker/protocols/kafka/codec/error_code.h"

namespace warren::kafka {

struct SaslHandshakeResponse {
  ErrorCode error = ErrorCode::none;
  std::vector<std::string> mechanisms;

  static void fields(auto& self, auto& io) { io(self.error, self.mechanisms); }
};

// After version 0, the rounds are frames without a header instead of SaslAuthenticate requests.
struct SaslHandshakeRequest {
  static constexpr Api api{.key = 17, .name = "SaslHandshake", .min = 0, .max = 1};
  using Response = SaslHandshakeResponse;

  std::string mechanism;

  static void fields(auto& self, auto& io) { io(self.mechanism); }
};

struct SaslAuthenticateResponse {
  ErrorCode error = ErrorCode::none;
  std::optional<std::string> error_message;
  Bytes data;
  std::int64_t session_lifetime_ms = 0;  // 0: unlimited

  static void fields(auto& self, auto& io) {
    io(self.error, self.error_message, self.data);
    io.since(1, self.session_lifetime_ms);
  }
};

struct SaslAuthenticateRequest {
  static constexpr Api api{
      .key = 36, .name = "SaslAuthenticate", .min = 0, .max = 2, .flexible = 2};
  using Response = SaslAuthenticateResponse;

  Bytes data;

  static void fields(auto& self, auto& io) { io(self.data); }
};

}  // namespace warren::kafka
