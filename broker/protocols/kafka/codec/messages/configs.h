// DescribeConfigs, AlterConfigs and IncrementalAlterConfigs. Plain values.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "broker/protocols/kafka/codec/api.h"
#include "broker/protocols/kafka/codec/error_code.h"

namespace warren::kafka {

enum class ConfigResource : std::int8_t { topic = 2, broker = 4 };
enum class ConfigSource : std::int8_t { topic = 1, static_broker = 4, default_value = 5 };
enum class ConfigType : std::int8_t {
  boolean = 1,
  text = 2,
  int32 = 3,
  int64 = 5,
  real = 6,
  list = 7
};
enum class ConfigOperation : std::int8_t { set = 0, erase = 1, append = 2, subtract = 3 };

struct DescribeConfigsResponse {
  struct Synonym {
    std::string_view name;
    std::string value;
    ConfigSource source = ConfigSource::default_value;

    static void fields(auto& self, auto& io) { io(self.name, self.value, self.source); }
  };
  struct Config {
    std::string_view name;
    std::string value;
    bool is_read_only = false;
    ConfigSource source = ConfigSource::default_value;
    bool is_sensitive = false;
    ConfigType type = ConfigType::text;
    std::vector<Synonym> synonyms;  // in the order of their precedence
    std::optional<std::string_view> documentation;
    bool is_default = false;  // replaces the source in version 0

    static void fields(auto& self, auto& io) {
      io(self.name, self.value, self.is_read_only);
      io.until(0, self.is_default);
      io.since(1, self.source);
      io(self.is_sensitive);
      io.since(1, self.synonyms);
      io.since(3, self.type, self.documentation);
    }
  };
  struct Resource {
    ErrorCode error = ErrorCode::none;
    std::optional<std::string> message;
    ConfigResource type = ConfigResource::topic;
    std::string_view name;
    std::vector<Config> configs;

    static void fields(auto& self, auto& io) {
      io(self.error, self.message, self.type, self.name, self.configs);
    }
  };

  std::int32_t throttle_time_ms = 0;
  std::vector<Resource> resources;

  static void fields(auto& self, auto& io) { io(self.throttle_time_ms, self.resources); }
};

struct DescribeConfigsRequest {
  static constexpr Api api{.key = 32, .name = "DescribeConfigs", .min = 0, .max = 4, .flexible = 4};
  using Response = DescribeConfigsResponse;

  struct Resource {
    ConfigResource type = ConfigResource::topic;
    std::string_view name;
    std::optional<std::vector<std::string_view>> keys;  // null or empty: all

    static void fields(auto& self, auto& io) { io(self.type, self.name, self.keys); }
  };

  std::vector<Resource> resources;
  bool wants_synonyms = false, wants_documentation = false;

  static void fields(auto& self, auto& io) {
    io(self.resources);
    io.since(1, self.wants_synonyms);
    io.since(3, self.wants_documentation);
  }
};

struct AlterConfigsResponse {
  struct Resource {
    ErrorCode error = ErrorCode::none;
    std::optional<std::string> message;
    ConfigResource type = ConfigResource::topic;
    std::string_view name;

    static void fields(auto& self, auto& io) { io(self.error, self.message, self.type, self.name); }
  };

  std::int32_t throttle_time_ms = 0;
  std::vector<Resource> resources;

  static void fields(auto& self, auto& io) { io(self.throttle_time_ms, self.resources); }
};

struct ConfigEdit {
  std::string_view name;
  ConfigOperation operation = ConfigOperation::set;
  std::optional<std::string_view> value;
};
// CreateTopics and AlterConfigs send no operation.
struct ConfigValue : ConfigEdit {
  static void fields(auto& self, auto& io) { io(self.name, self.value); }
};
struct IncrementalConfigEdit : ConfigEdit {
  static void fields(auto& self, auto& io) { io(self.name, self.operation, self.value); }
};

template <typename Edit>
struct AlteredResource {
  ConfigResource type = ConfigResource::topic;
  std::string_view name;
  std::vector<Edit> configs;

  static void fields(auto& self, auto& io) { io(self.type, self.name, self.configs); }
};

struct AlterConfigsRequest {
  static constexpr Api api{.key = 33, .name = "AlterConfigs", .min = 0, .max = 2, .flexible = 2};
  using Response = AlterConfigsResponse;

  std::vector<AlteredResource<ConfigValue>> resources;
  bool only_validates = false;

  static void fields(auto& self, auto& io) { io(self.resources, self.only_validates); }
};

struct IncrementalAlterConfigsRequest {
  static constexpr Api api{
      .key = 44, .name = "IncrementalAlterConfigs", .min = 0, .max = 1, .flexible = 1};
  using Response = AlterConfigsResponse;

  std::vector<AlteredResource<IncrementalConfigEdit>> resources;
  bool only_validates = false;

  static void fields(auto& self, auto& io) { io(self.resources, self.only_validates); }
};

}  // namespace warren::kafka
