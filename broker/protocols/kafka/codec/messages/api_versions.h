// ApiVersions: which requests and versions a node serves. Plain values.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "broker/protocols/kafka/codec/api.h"
#include "broker/protocols/kafka/codec/error_code.h"

namespace warren::kafka {

struct ApiVersionsResponse {
  struct Range {
    std::int16_t key = 0;
    Version min = 0, max = 0;

    static void fields(auto& self, auto& io) { io(self.key, self.min, self.max); }
  };

  ErrorCode error = ErrorCode::none;
  std::vector<Range> apis;
  std::int32_t throttle_time_ms = 0;

  static void fields(auto& self, auto& io) {
    io(self.error, self.apis);
    io.since(1, self.throttle_time_ms);
  }
};

struct ApiVersionsRequest {
  static constexpr Api api{
      .key = api_versions_key, .name = "ApiVersions", .min = 0, .max = 4, .flexible = 3};
  using Response = ApiVersionsResponse;

  std::string software_name, software_version;

  static void fields(auto& self, auto& io) {
    io.since(3, self.software_name, self.software_version);
  }
};

}  // namespace warren::kafka
