// ApiVersions: which requests and versions a node serves. Plain values.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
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
  struct Feature {
    std::string_view name;
    std::int16_t level = 0;

    // It is both the lowest and the highest level.
    static void fields(auto& self, auto& io) { io(self.name, self.level, self.level); }
  };

  ErrorCode error = ErrorCode::none;
  std::vector<Range> apis;
  std::int32_t throttle_time_ms = 0;
  std::vector<Feature> features{};  // each is both supported and finalized
  std::int64_t features_epoch = 0;  // clients follow the node with the highest one

  static void fields(auto& self, auto& io) {
    io(self.error, self.apis);
    io.since(1, self.throttle_time_ms);
  }
  static void tagged_fields(const auto& self, auto& io) {
    if (self.features.empty())
      io.tagged();
    else
      io.tagged(self.features, self.features_epoch, self.features);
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
