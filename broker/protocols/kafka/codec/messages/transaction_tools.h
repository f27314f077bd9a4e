// ListTransactions, DescribeTransactions, DescribeProducers and WriteTxnMarkers: the requests with
// which tools inspect and abort transactions. Plain values.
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

struct TopicNamePartitions {
  std::string name;
  std::vector<std::int32_t> partitions{};

  static void fields(auto& self, auto& io) { io(self.name, self.partitions); }
};

struct ListTransactionsResponse {
  struct Transaction {
    std::string transactional_id;
    std::int64_t producer_id = -1;
    std::string_view state;

    static void fields(auto& self, auto& io) {
      io(self.transactional_id, self.producer_id, self.state);
    }
  };

  std::int32_t throttle_time_ms = 0;
  ErrorCode error = ErrorCode::none;
  std::vector<std::string_view> unknown_states{};
  std::vector<Transaction> transactions{};

  static void fields(auto& self, auto& io) {
    io(self.throttle_time_ms, self.error, self.unknown_states, self.transactions);
  }
};

struct ListTransactionsRequest {
  static constexpr Api api{
      .key = 66, .name = "ListTransactions", .min = 0, .max = 1, .flexible = 0};
  using Response = ListTransactionsResponse;

  std::vector<std::string_view> states;    // empty: all
  std::vector<std::int64_t> producer_ids;  // empty: all
  std::int64_t older_than_ms = -1;         // negative: all

  static void fields(auto& self, auto& io) {
    io(self.states, self.producer_ids);
    io.since(1, self.older_than_ms);
  }
};

struct DescribeTransactionsResponse {
  struct Transaction {
    ErrorCode error = ErrorCode::none;
    std::string_view transactional_id{}, state{};
    std::int32_t timeout_ms = 0;
    std::int64_t start_time_ms = -1;
    std::int64_t producer_id = -1;
    std::int16_t epoch = -1;
    std::vector<TopicNamePartitions> topics{};

    static void fields(auto& self, auto& io) {
      io(self.error, self.transactional_id, self.state, self.timeout_ms, self.start_time_ms,
         self.producer_id, self.epoch, self.topics);
    }
  };

  std::int32_t throttle_time_ms = 0;
  std::vector<Transaction> transactions{};

  static void fields(auto& self, auto& io) { io(self.throttle_time_ms, self.transactions); }
};

struct DescribeTransactionsRequest {
  static constexpr Api api{
      .key = 65, .name = "DescribeTransactions", .min = 0, .max = 0, .flexible = 0};
  using Response = DescribeTransactionsResponse;

  std::vector<std::string_view> names;  // transactional ids

  static void fields(auto& self, auto& io) { io(self.names); }
};

// Tools copy a coordinator's epoch from DescribeProducers to WriteTxnMarkers. It carries the
// transaction's number, so that a late abort spares the producer's next transaction.
constexpr std::int32_t coordinator_epoch_of(std::uint64_t transaction_number) {
  return static_cast<std::int32_t>(transaction_number & INT32_MAX);
}

struct DescribeProducersResponse {
  struct Producer {
    std::int64_t id = -1;
    std::int32_t epoch = -1;
    std::int32_t last_sequence = -1;
    std::int64_t last_timestamp_ms = -1;
    std::int32_t coordinator_epoch = 0;
    std::int64_t transaction_start_offset = -1;

    static void fields(auto& self, auto& io) {
      io(self.id, self.epoch, self.last_sequence, self.last_timestamp_ms, self.coordinator_epoch,
         self.transaction_start_offset);
    }
  };
  struct Partition {
    std::int32_t index = 0;
    ErrorCode error = ErrorCode::none;
    std::optional<std::string> message{};
    std::vector<Producer> producers{};

    static void fields(auto& self, auto& io) {
      io(self.index, self.error, self.message, self.producers);
    }
  };
  struct Topic {
    std::string_view name;
    std::vector<Partition> partitions{};

    static void fields(auto& self, auto& io) { io(self.name, self.partitions); }
  };

  std::int32_t throttle_time_ms = 0;
  std::vector<Topic> topics{};

  static void fields(auto& self, auto& io) { io(self.throttle_time_ms, self.topics); }
};

struct DescribeProducersRequest {
  static constexpr Api api{
      .key = 61, .name = "DescribeProducers", .min = 0, .max = 0, .flexible = 0};
  using Response = DescribeProducersResponse;

  std::vector<TopicNamePartitions> topics;

  static void fields(auto& self, auto& io) { io(self.topics); }
};

struct WriteTxnMarkersResponse {
  struct Marker {
    std::int64_t producer_id = -1;
    std::vector<OffsetTopicErrors> topics{};

    static void fields(auto& self, auto& io) { io(self.producer_id, self.topics); }
  };

  std::vector<Marker> markers;

  static void fields(auto& self, auto& io) { io(self.markers); }
};

struct WriteTxnMarkersRequest {
  static constexpr Api api{.key = 27, .name = "WriteTxnMarkers", .min = 0, .max = 1, .flexible = 1};
  using Response = WriteTxnMarkersResponse;

  struct Marker {
    std::int64_t producer_id = -1;
    std::int16_t epoch = -1;
    bool commits = false;
    std::vector<TopicNamePartitions> topics;
    std::int32_t coordinator_epoch = 0;

    static void fields(auto& self, auto& io) {
      io(self.producer_id, self.epoch, self.commits, self.topics, self.coordinator_epoch);
    }
  };

  std::vector<Marker> markers;

  static void fields(auto& self, auto& io) { io(self.markers); }
};

}  // namespace warren::kafka
