// ListOffsets: finds a partition's first offset, its end, or the offset of a time. Plain values.
#pragma once

#include <cstdint>
#include <string_view>
#include <vector>

#include "broker/protocols/kafka/codec/api.h"
#include "broker/protocols/kafka/codec/error_code.h"

namespace warren::kafka {

struct ListOffsetsResponse {
  struct Partition {
    std::int32_t index = 0;
    ErrorCode error = ErrorCode::none;
    std::int64_t timestamp_ms = -1, offset = -1;
    std::int32_t leader_epoch = -1;
    std::vector<std::int64_t> offsets{};  // of version 0, in descending order

    static void fields(auto& self, auto& io) {
      io(self.index, self.error);
      io.until(0, self.offsets);
      io.since(1, self.timestamp_ms, self.offset);
      io.since(4, self.leader_epoch);
    }
  };
  struct Topic {
    std::string_view name;
    std::vector<Partition> partitions;

    static void fields(auto& self, auto& io) { io(self.name, self.partitions); }
  };

  std::int32_t throttle_time_ms = 0;
  std::vector<Topic> topics;

  static void fields(auto& self, auto& io) {
    io.since(2, self.throttle_time_ms);
    io(self.topics);
  }
};

struct ListOffsetsRequest {
  static constexpr Api api{.key = 2, .name = "ListOffsets", .min = 0, .max = 9, .flexible = 6};
  using Response = ListOffsetsResponse;
  // These stand in place of a time. The last one needs version 7.
  static constexpr std::int64_t latest = -1, earliest = -2, highest_timestamp = -3;
  // These concern tiered storage, and need the versions 8 and 9.
  static constexpr std::int64_t earliest_local = -4, latest_tiered = -5;

  struct Partition {
    std::int32_t index = 0;
    std::int32_t current_leader_epoch = -1;
    std::int64_t timestamp_ms = latest;
    std::int32_t max_offsets = 1;

    static void fields(auto& self, auto& io) {
      io(self.index);
      io.since(4, self.current_leader_epoch);
      io(self.timestamp_ms);
      io.until(0, self.max_offsets);
    }
  };
  struct Topic {
    std::string_view name;
    std::vector<Partition> partitions;

    static void fields(auto& self, auto& io) { io(self.name, self.partitions); }
  };

  std::int32_t replica_id = -1;
  std::int8_t isolation_level = 0;
  std::vector<Topic> topics;

  static void fields(auto& self, auto& io) {
    io(self.replica_id);
    io.since(2, self.isolation_level);
    io(self.topics);
  }
};

}  // namespace warren::kafka
