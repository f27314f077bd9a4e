// DeleteRecords: raises the start offsets of partitions. Plain values.
#pragma once

#include <cstdint>
#include <string_view>
#include <vector>

#include "broker/protocols/kafka/codec/api.h"
#include "broker/protocols/kafka/codec/error_code.h"

namespace warren::kafka {

struct DeleteRecordsResponse {
  struct Partition {
    std::int32_t index = 0;
    std::int64_t start_offset = -1;
    ErrorCode error = ErrorCode::none;

    static void fields(auto& self, auto& io) { io(self.index, self.start_offset, self.error); }
  };
  struct Topic {
    std::string_view name;
    std::vector<Partition> partitions;

    static void fields(auto& self, auto& io) { io(self.name, self.partitions); }
  };

  std::int32_t throttle_time_ms = 0;
  std::vector<Topic> topics;

  static void fields(auto& self, auto& io) { io(self.throttle_time_ms, self.topics); }
};

struct DeleteRecordsRequest {
  static constexpr Api api{.key = 21, .name = "DeleteRecords", .min = 0, .max = 2, .flexible = 2};
  using Response = DeleteRecordsResponse;
  static constexpr std::int64_t all_records = -1;

  struct Partition {
    std::int32_t index = 0;
    std::int64_t offset = 0;

    static void fields(auto& self, auto& io) { io(self.index, self.offset); }
  };
  struct Topic {
    std::string_view name;
    std::vector<Partition> partitions;

    static void fields(auto& self, auto& io) { io(self.name, self.partitions); }
  };

  std::vector<Topic> topics;
  std::int32_t timeout_ms = 0;

  static void fields(auto& self, auto& io) { io(self.topics, self.timeout_ms); }
};

}  // namespace warren::kafka
