// DescribeLogDirs: the sizes of the partitions that a node stores. Plain values.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "broker/protocols/kafka/codec/api.h"
#include "broker/protocols/kafka/codec/error_code.h"

namespace warren::kafka {

struct DescribeLogDirsResponse {
  struct Partition {
    std::int32_t index = 0;
    std::int64_t size_bytes = 0, offset_lag = 0;
    bool is_future = false;

    static void fields(auto& self, auto& io) {
      io(self.index, self.size_bytes, self.offset_lag, self.is_future);
    }
  };
  struct Topic {
    std::string name;
    std::vector<Partition> partitions;

    static void fields(auto& self, auto& io) { io(self.name, self.partitions); }
  };
  struct Directory {
    ErrorCode error = ErrorCode::none;
    std::string path;
    std::vector<Topic> topics;
    std::int64_t total_bytes = -1, usable_bytes = -1;

    static void fields(auto& self, auto& io) {
      io(self.error, self.path, self.topics);
      io.since(4, self.total_bytes, self.usable_bytes);
    }
  };

  std::int32_t throttle_time_ms = 0;
  ErrorCode error = ErrorCode::none;
  std::vector<Directory> directories;

  static void fields(auto& self, auto& io) {
    io(self.throttle_time_ms);
    io.since(3, self.error);
    io(self.directories);
  }
};

struct DescribeLogDirsRequest {
  static constexpr Api api{.key = 35, .name = "DescribeLogDirs", .min = 0, .max = 4, .flexible = 2};
  using Response = DescribeLogDirsResponse;

  struct Topic {
    std::string_view name;
    std::vector<std::int32_t> partitions;

    static void fields(auto& self, auto& io) { io(self.name, self.partitions); }
  };

  std::optional<std::vector<Topic>> topics;  // null: all

  static void fields(auto& self, auto& io) { io(self.topics); }
};

}  // namespace warren::kafka
