// Produce, which appends one record batch to each of some partitions, and InitProducerId, which
// names an idempotent or transactional producer. Plain values.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "broker/base/bytes.h"
#include "broker/protocols/kafka/codec/api.h"
#include "broker/protocols/kafka/codec/error_code.h"

namespace warren::kafka {

struct ProduceResponse {
  struct RecordError {
    std::int32_t index = 0;  // in its batch
    std::optional<std::string_view> message;

    static void fields(auto& self, auto& io) { io(self.index, self.message); }
  };

  struct Partition {
    std::int32_t index = 0;
    ErrorCode error = ErrorCode::none;
    std::int64_t base_offset = -1;
    std::int64_t append_time_ms = -1;
    std::int64_t start_offset = -1;
    std::vector<RecordError> record_errors;
    std::optional<std::string> message;

    static void fields(auto& self, auto& io) {
      io(self.index, self.error, self.base_offset, self.append_time_ms);
      io.since(5, self.start_offset);
      io.since(8, self.record_errors, self.message);
    }
  };

  struct Topic {
    std::string_view name;
    std::vector<Partition> partitions;

    static void fields(auto& self, auto& io) { io(self.name, self.partitions); }
  };

  std::vector<Topic> topics;
  std::int32_t throttle_time_ms = 0;

  static void fields(auto& self, auto& io) { io(self.topics, self.throttle_time_ms); }
};

struct ProduceRequest {
  // Older versions of librdkafka compress only if version 0 is advertised.
  static constexpr Api api{.key = produce_key,
                           .name = "Produce",
                           .min = 3,
                           .max = 12,
                           .flexible = 9,
                           .advertised_min = 0};
  using Response = ProduceResponse;

  struct Partition {
    std::int32_t index = 0;
    std::optional<Bytes> records;

    static void fields(auto& self, auto& io) { io(self.index, self.records); }
  };

  struct Topic {
    std::string_view name;
    std::vector<Partition> partitions;

    static void fields(auto& self, auto& io) { io(self.name, self.partitions); }
  };

  std::optional<std::string_view> transactional_id;
  std::int16_t acks = 0;  // 0: no response; 1 and -1 (all)
  std::int32_t timeout_ms = 0;
  std::vector<Topic> topics;

  static void fields(auto& self, auto& io) {
    io(self.transactional_id, self.acks, self.timeout_ms, self.topics);
  }
};

struct InitProducerIdResponse {
  std::int32_t throttle_time_ms = 0;
  ErrorCode error = ErrorCode::none;
  std::int64_t producer_id = -1;
  std::int16_t epoch = -1;

  static void fields(auto& self, auto& io) {
    io(self.throttle_time_ms, self.error, self.producer_id, self.epoch);
  }
};

struct InitProducerIdRequest {
  static constexpr Api api{.key = 22, .name = "InitProducerId", .min = 0, .max = 5, .flexible = 2};
  using Response = InitProducerIdResponse;

  std::optional<std::string_view> transactional_id;
  std::int32_t transaction_timeout_ms = 0;
  std::int64_t producer_id = -1;
  std::int16_t epoch = -1;

  static void fields(auto& self, auto& io) {
    io(self.transactional_id, self.transaction_timeout_ms);
    io.since(3, self.producer_id, self.epoch);
  }
};

}  // namespace warren::kafka
