// CreateTopics, CreatePartitions and DeleteTopics. Plain values.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "broker/protocols/kafka/codec/api.h"
#include "broker/protocols/kafka/codec/error_code.h"
#include "broker/protocols/kafka/codec/messages/configs.h"

namespace warren::kafka {

struct CreateTopicsResponse {
  struct Config {
    std::string_view name;
    std::string value;
    bool is_read_only = false;
    ConfigSource source = ConfigSource::default_value;
    bool is_sensitive = false;

    static void fields(auto& self, auto& io) {
      io(self.name, self.value, self.is_read_only, self.source, self.is_sensitive);
    }
  };
  struct Topic {
    std::string_view name;
    Uuid id;
    ErrorCode error = ErrorCode::none;
    std::optional<std::string> message;
    std::int32_t partitions = -1;
    std::int16_t replication_factor = -1;
    std::vector<Config> configs;

    static void fields(auto& self, auto& io) {
      io(self.name);
      io.since(7, self.id);
      io(self.error);
      io.since(1, self.message);
      io.since(5, self.partitions, self.replication_factor, self.configs);
    }
  };

  std::int32_t throttle_time_ms = 0;
  std::vector<Topic> topics;

  static void fields(auto& self, auto& io) {
    io.since(2, self.throttle_time_ms);
    io(self.topics);
  }
};

struct CreateTopicsRequest {
  static constexpr Api api{.key = 19, .name = "CreateTopics", .min = 0, .max = 7, .flexible = 5};
  using Response = CreateTopicsResponse;

  struct Assignment {
    std::int32_t partition = 0;
    std::vector<std::int32_t> brokers;

    static void fields(auto& self, auto& io) { io(self.partition, self.brokers); }
  };
  struct Topic {
    std::string_view name;
    std::int32_t partitions = -1;  // -1 in both: the default, or as `assignments` say
    std::int16_t replication_factor = -1;
    std::vector<Assignment> assignments{};
    std::vector<ConfigValue> configs{};

    static void fields(auto& self, auto& io) {
      io(self.name, self.partitions, self.replication_factor, self.assignments, self.configs);
    }
  };

  std::vector<Topic> topics;
  std::int32_t timeout_ms = 0;
  bool only_validates = false;

  static void fields(auto& self, auto& io) {
    io(self.topics, self.timeout_ms);
    io.since(1, self.only_validates);
  }
};

struct CreatePartitionsResponse {
  struct Topic {
    std::string_view name;
    ErrorCode error = ErrorCode::none;
    std::optional<std::string> message;

    static void fields(auto& self, auto& io) { io(self.name, self.error, self.message); }
  };

  std::int32_t throttle_time_ms = 0;
  std::vector<Topic> topics;

  static void fields(auto& self, auto& io) { io(self.throttle_time_ms, self.topics); }
};

struct CreatePartitionsRequest {
  static constexpr Api api{
      .key = 37, .name = "CreatePartitions", .min = 0, .max = 3, .flexible = 2};
  using Response = CreatePartitionsResponse;

  struct Assignment {
    std::vector<std::int32_t> brokers;

    static void fields(auto& self, auto& io) { io(self.brokers); }
  };
  struct Topic {
    std::string_view name;
    std::int32_t count = 0;                              // with those that exist
    std::optional<std::vector<Assignment>> assignments;  // of the new ones

    static void fields(auto& self, auto& io) { io(self.name, self.count, self.assignments); }
  };

  std::vector<Topic> topics;
  std::int32_t timeout_ms = 0;
  bool only_validates = false;

  static void fields(auto& self, auto& io) {
    io(self.topics, self.timeout_ms, self.only_validates);
  }
};

struct DeleteTopicsResponse {
  struct Topic {
    std::optional<std::string> name;  // null only from version 6 on
    Uuid id;
    ErrorCode error = ErrorCode::none;
    std::optional<std::string> message;

    static void fields(auto& self, auto& io) {
      io(self.name);
      io.since(6, self.id);
      io(self.error);
      io.since(5, self.message);
    }
  };

  std::int32_t throttle_time_ms = 0;
  std::vector<Topic> topics;

  static void fields(auto& self, auto& io) {
    io.since(1, self.throttle_time_ms);
    io(self.topics);
  }
};

struct DeleteTopicsRequest {
  static constexpr Api api{.key = 20, .name = "DeleteTopics", .min = 0, .max = 6, .flexible = 4};
  using Response = DeleteTopicsResponse;

  struct Topic {
    std::optional<std::string_view> name;
    Uuid id{};

    static void fields(auto& self, auto& io) { io(self.name, self.id); }
  };

  std::vector<Topic> topics;
  std::vector<std::string_view> names;
  std::int32_t timeout_ms = 0;

  static void fields(auto& self, auto& io) {
    io.since(6, self.topics);
    io.until(5, self.names);
    io(self.timeout_ms);
  }
};

}  // namespace warren::kafka
