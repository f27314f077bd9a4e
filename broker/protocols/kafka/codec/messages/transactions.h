// AddPartitionsToTxn, AddOffsetsToTxn, TxnOffsetCommit and EndTxn: the requests of transactional
// producers. Plain values.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "broker/protocols/kafka/codec/api.h"
#include "broker/protocols/kafka/codec/error_code.h"
#include "broker/protocols/kafka/codec/messages/group_offsets.h"

namespace warren::kafka {

struct AddPartitionsToTxnResponse {
  std::int32_t throttle_time_ms = 0;
  std::vector<OffsetTopicErrors> topics{};

  static void fields(auto& self, auto& io) { io(self.throttle_time_ms, self.topics); }
};

struct AddPartitionsToTxnRequest {
  // Only Kafka's brokers send later versions.
  static constexpr Api api{
      .key = 24, .name = "AddPartitionsToTxn", .min = 0, .max = 3, .flexible = 3};
  using Response = AddPartitionsToTxnResponse;

  struct Topic {
    std::string_view name;
    std::vector<std::int32_t> partitions;

    static void fields(auto& self, auto& io) { io(self.name, self.partitions); }
  };

  std::string_view transactional_id;
  std::int64_t producer_id = -1;
  std::int16_t epoch = -1;
  std::vector<Topic> topics;

  static void fields(auto& self, auto& io) {
    io(self.transactional_id, self.producer_id, self.epoch, self.topics);
  }
};

struct AddOffsetsToTxnResponse {
  std::int32_t throttle_time_ms = 0;
  ErrorCode error = ErrorCode::none;

  static void fields(auto& self, auto& io) { io(self.throttle_time_ms, self.error); }
};

struct AddOffsetsToTxnRequest {
  static constexpr Api api{.key = 25, .name = "AddOffsetsToTxn", .min = 0, .max = 4, .flexible = 3};
  using Response = AddOffsetsToTxnResponse;

  std::string_view transactional_id;
  std::int64_t producer_id = -1;
  std::int16_t epoch = -1;
  std::string_view group;

  static void fields(auto& self, auto& io) {
    io(self.transactional_id, self.producer_id, self.epoch, self.group);
  }
};

struct TxnOffsetCommitResponse {
  std::int32_t throttle_time_ms = 0;
  std::vector<OffsetTopicErrors> topics{};

  static void fields(auto& self, auto& io) { io(self.throttle_time_ms, self.topics); }
};

struct TxnOffsetCommitRequest {
  static constexpr Api api{.key = 28, .name = "TxnOffsetCommit", .min = 0, .max = 5, .flexible = 3};
  using Response = TxnOffsetCommitResponse;

  struct Partition {
    std::int32_t index = 0;
    std::int32_t leader_epoch = -1;
    std::int64_t offset = 0;
    std::optional<std::string_view> metadata;

    static void fields(auto& self, auto& io) {
      io(self.index, self.offset);
      io.since(2, self.leader_epoch);
      io(self.metadata);
    }
  };
  struct Topic {
    std::string_view name;
    std::vector<Partition> partitions;

    static void fields(auto& self, auto& io) { io(self.name, self.partitions); }
  };

  std::string_view transactional_id, group;
  std::int64_t producer_id = -1;
  std::int16_t epoch = -1;
  std::int32_t generation = -1;
  std::string member_id;
  std::optional<std::string> instance_id;
  std::vector<Topic> topics;

  static void fields(auto& self, auto& io) {
    io(self.transactional_id, self.group, self.producer_id, self.epoch);
    io.since(3, self.generation, self.member_id, self.instance_id);
    io(self.topics);
  }
};

struct EndTxnResponse {
  std::int32_t throttle_time_ms = 0;
  ErrorCode error = ErrorCode::none;
  // For the next transaction.
  std::int64_t producer_id = -1;
  std::int16_t epoch = -1;

  static void fields(auto& self, auto& io) {
    io(self.throttle_time_ms, self.error);
    io.since(5, self.producer_id, self.epoch);
  }
};

struct EndTxnRequest {
  static constexpr Api api{.key = 26, .name = "EndTxn", .min = 0, .max = 5, .flexible = 3};
  using Response = EndTxnResponse;

  std::string_view transactional_id;
  std::int64_t producer_id = -1;
  std::int16_t epoch = -1;
  bool commits = false;

  static void fields(auto& self, auto& io) {
    io(self.transactional_id, self.producer_id, self.epoch, self.commits);
  }
};

}  // namespace warren::kafka
