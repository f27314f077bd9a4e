// OffsetForLeaderEpoch: where a leader's epoch ends, so that consumers detect truncation. Plain
// values.
#pragma once

#include <cstdint>
#include <string_view>
#include <vector>

#include "broker/protocols/kafka/codec/api.h"
#include "broker/protocols/kafka/codec/error_code.h"

namespace warren::kafka {

struct OffsetForLeaderEpochResponse {
  struct Partition {
    ErrorCode error = ErrorCode::none;
    std::int32_t index = 0;
    std::int32_t leader_epoch = -1;
    std::int64_t end_offset = -1;

    static void fields(auto& self, auto& io) {
      io(self.error, self.index);
      io.since(1, self.leader_epoch);
      io(self.end_offset);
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

struct OffsetForLeaderEpochRequest {
  static constexpr Api api{
      .key = 23, .name = "OffsetForLeaderEpoch", .min = 0, .max = 4, .flexible = 4};
  using Response = OffsetForLeaderEpochResponse;

  struct Partition {
    std::int32_t index = 0;
    std::int32_t current_leader_epoch = -1, leader_epoch = -1;

    static void fields(auto& self, auto& io) {
      io(self.index);
      io.since(2, self.current_leader_epoch);
      io(self.leader_epoch);
    }
  };
  struct Topic {
    std::string_view name;
    std::vector<Partition> partitions;

    static void fields(auto& self, auto& io) { io(self.name, self.partitions); }
  };

  std::int32_t replica_id = -2;
  std::vector<Topic> topics;

  static void fields(auto& self, auto& io) {
    io.since(3, self.replica_id);
    io(self.topics);
  }
};

}  // namespace warren::kafka
