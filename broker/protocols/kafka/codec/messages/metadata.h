// Metadata, DescribeCluster and DescribeTopicPartitions: the brokers, the topics and their leaders.
// Plain values.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "broker/protocols/kafka/codec/api.h"
#include "broker/protocols/kafka/codec/error_code.h"

namespace warren::kafka {

// The bit set of authorized operations, if the client did not ask for it.
inline constexpr std::int32_t operations_omitted = INT32_MIN;

struct MetadataBroker {
  std::int32_t id = 0;
  std::string host;
  std::int32_t port = 0;
  std::optional<std::string> rack;
};

struct MetadataResponse {
  struct Node : MetadataBroker {
    static void fields(auto& self, auto& io) {
      io(self.id, self.host, self.port);
      io.since(1, self.rack);
    }
  };
  struct Partition {
    ErrorCode error = ErrorCode::none;
    std::int32_t index = 0;
    std::int32_t leader = -1, leader_epoch = -1;
    std::vector<std::int32_t> replicas, in_sync_replicas, offline_replicas;

    static void fields(auto& self, auto& io) {
      io(self.error, self.index, self.leader);
      io.since(7, self.leader_epoch);
      io(self.replicas, self.in_sync_replicas);
      io.since(5, self.offline_replicas);
    }
  };
  struct Topic {
    ErrorCode error = ErrorCode::none;
    std::optional<std::string> name;  // null only from version 12 on
    Uuid id;
    bool is_internal = false;
    std::vector<Partition> partitions;
    std::int32_t authorized_operations = operations_omitted;

    static void fields(auto& self, auto& io) {
      io(self.error, self.name);
      io.since(10, self.id);
      io.since(1, self.is_internal);
      io(self.partitions);
      io.since(8, self.authorized_operations);
    }
  };

  std::int32_t throttle_time_ms = 0;
  std::vector<Node> brokers;
  std::optional<std::string> cluster_id;
  std::int32_t controller = -1;
  std::vector<Topic> topics;
  std::int32_t cluster_operations = operations_omitted;

  static void fields(auto& self, auto& io) {
    io.since(3, self.throttle_time_ms);
    io(self.brokers);
    io.since(2, self.cluster_id);
    io.since(1, self.controller);
    io(self.topics);
    io.between(8, 10, self.cluster_operations);
  }
};

struct MetadataRequest {
  static constexpr Api api{.key = 3, .name = "Metadata", .min = 0, .max = 12, .flexible = 9};
  using Response = MetadataResponse;

  struct Topic {
    Uuid id;
    std::optional<std::string_view> name;

    static void fields(auto& self, auto& io) {
      io.since(10, self.id);
      io(self.name);
    }
  };

  std::optional<std::vector<Topic>> topics;  // null, or empty in version 0: all
  bool allows_creation = true;
  bool wants_cluster_operations = false, wants_topic_operations = false;

  static void fields(auto& self, auto& io) {
    io(self.topics);
    io.since(4, self.allows_creation);
    io.between(8, 10, self.wants_cluster_operations);
    io.since(8, self.wants_topic_operations);
  }
};

enum class EndpointType : std::int8_t { brokers = 1, controllers = 2 };

struct DescribeClusterResponse {
  struct Node : MetadataBroker {
    static void fields(auto& self, auto& io) { io(self.id, self.host, self.port, self.rack); }
  };

  std::int32_t throttle_time_ms = 0;
  ErrorCode error = ErrorCode::none;
  std::optional<std::string> message;
  EndpointType endpoint_type = EndpointType::brokers;
  std::string cluster_id;
  std::int32_t controller = -1;
  std::vector<Node> brokers;
  std::int32_t cluster_operations = operations_omitted;

  static void fields(auto& self, auto& io) {
    io(self.throttle_time_ms, self.error, self.message);
    io.since(1, self.endpoint_type);
    io(self.cluster_id, self.controller, self.brokers, self.cluster_operations);
  }
};

struct DescribeClusterRequest {
  static constexpr Api api{.key = 60, .name = "DescribeCluster", .min = 0, .max = 1, .flexible = 0};
  using Response = DescribeClusterResponse;

  bool wants_cluster_operations = false;
  EndpointType endpoint_type = EndpointType::brokers;

  static void fields(auto& self, auto& io) {
    io(self.wants_cluster_operations);
    io.since(1, self.endpoint_type);
  }
};

// The first partition of a page.
struct PartitionCursor {
  std::string topic;
  std::int32_t partition = 0;

  static void fields(auto& self, auto& io) { io(self.topic, self.partition); }
};

struct DescribeTopicPartitionsResponse {
  struct Partition : MetadataResponse::Partition {
    std::vector<std::int32_t> eligible_leaders{}, last_eligible_leaders{};

    static void fields(auto& self, auto& io) {
      io(self.error, self.index, self.leader, self.leader_epoch, self.replicas,
         self.in_sync_replicas, self.eligible_leaders, self.last_eligible_leaders,
         self.offline_replicas);
    }
  };
  struct Topic {
    ErrorCode error = ErrorCode::none;
    std::optional<std::string> name;
    Uuid id;
    bool is_internal = false;
    std::vector<Partition> partitions{};
    std::int32_t authorized_operations = operations_omitted;

    static void fields(auto& self, auto& io) {
      io(self.error, self.name, self.id, self.is_internal, self.partitions,
         self.authorized_operations);
    }
  };

  std::int32_t throttle_time_ms = 0;
  std::vector<Topic> topics;
  std::int8_t cursor_marker = -1;  // 1 if there is a next page
  PartitionCursor cursor;

  static void fields(auto& self, auto& io) {
    io(self.throttle_time_ms, self.topics, self.cursor_marker);
    if (self.cursor_marker >= 0) io(self.cursor);
  }
};

struct DescribeTopicPartitionsRequest {
  static constexpr Api api{
      .key = 75, .name = "DescribeTopicPartitions", .min = 0, .max = 0, .flexible = 0};
  using Response = DescribeTopicPartitionsResponse;

  struct Topic {
    std::string_view name;

    static void fields(auto& self, auto& io) { io(self.name); }
  };

  std::vector<Topic> topics;  // empty: all
  std::int32_t max_partitions = 0;
  std::int8_t cursor_marker = -1;  // negative for the first page
  PartitionCursor cursor;

  static void fields(auto& self, auto& io) {
    io(self.topics, self.max_partitions, self.cursor_marker);
    if (self.cursor_marker >= 0) io(self.cursor);
  }
};

}  // namespace warren::kafka
