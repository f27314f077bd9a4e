// DescribeUserScramCredentials: which users have SCRAM keys. Plain values.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "broker/protocols/kafka/codec/api.h"
#include "broker/protocols/kafka/codec/error_code.h"

namespace warren::kafka {

enum class ScramMechanism : std::int8_t { unknown = 0, sha256 = 1, sha512 = 2 };

struct DescribeUserScramCredentialsResponse {
  struct Credential {
    ScramMechanism mechanism = ScramMechanism::unknown;
    std::int32_t iterations = 0;

    static void fields(auto& self, auto& io) { io(self.mechanism, self.iterations); }
  };
  struct User {
    std::string name;
    ErrorCode error = ErrorCode::none;
    std::optional<std::string> message;
    std::vector<Credential> credentials;

    static void fields(auto& self, auto& io) {
      io(self.name, self.error, self.message, self.credentials);
    }
  };

  std::int32_t throttle_ms = 0;
  ErrorCode error = ErrorCode::none;
  std::optional<std::string> message;
  std::vector<User> users;

  static void fields(auto& self, auto& io) {
    io(self.throttle_ms, self.error, self.message, self.users);
  }
};

struct DescribeUserScramCredentialsRequest {
  static constexpr Api api{
      .key = 50, .name = "DescribeUserScramCredentials", .min = 0, .max = 0, .flexible = 0};
  using Response = DescribeUserScramCredentialsResponse;

  struct User {
    std::string_view name;

    static void fields(auto& self, auto& io) { io(self.name); }
  };

  std::optional<std::vector<User>> users;  // null or empty: all that have keys

  static void fields(auto& self, auto& io) { io(self.users); }
};

}  // namespace warren::kafka
