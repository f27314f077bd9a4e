// ConsumerGroupHeartbeat and ConsumerGroupDescribe: the requests for groups whose partitions the
// broker assigns (KIP-848). Plain values.
#pragma once

#include <cstdint>
#include <limits>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "broker/protocols/kafka/codec/api.h"
#include "broker/protocols/kafka/codec/error_code.h"

namespace warren::kafka {

struct TopicIdPartitions {
  Uuid id;
  std::vector<std::int32_t> partitions{};

  static void fields(auto& self, auto& io) { io(self.id, self.partitions); }
};

struct ConsumerGroupHeartbeatResponse {
  struct Assignment {
    std::vector<TopicIdPartitions> topics;

    static void fields(auto& self, auto& io) { io(self.topics); }
  };

  std::int32_t throttle_time_ms = 0;
  ErrorCode error = ErrorCode::none;
  std::optional<std::string> message{}, member_id{};
  std::int32_t member_epoch = 0;
  std::int32_t heartbeat_interval_ms = 0;
  std::int8_t assignment_marker = -1;  // 1 if the assignment is sent
  Assignment assignment{};

  static void fields(auto& self, auto& io) {
    io(self.throttle_time_ms, self.error, self.message, self.member_id, self.member_epoch,
       self.heartbeat_interval_ms, self.assignment_marker);
    if (self.assignment_marker >= 0) io(self.assignment);
  }
};

struct ConsumerGroupHeartbeatRequest {
  static constexpr Api api{
      .key = 68, .name = "ConsumerGroupHeartbeat", .min = 0, .max = 1, .flexible = 0};
  using Response = ConsumerGroupHeartbeatResponse;

  std::string_view group;
  std::string member_id;
  std::int32_t member_epoch = 0;  // 0: it joins; -1: it leaves; -2: a static member will return
  // Each of the rest is unset or -1 if it has not changed since the last heartbeat.
  std::optional<std::string> instance_id, rack;
  std::int32_t rebalance_timeout_ms = -1;
  std::optional<std::vector<std::string>> topics;
  std::optional<std::string> pattern, assignor;
  std::optional<std::vector<TopicIdPartitions>> owned;

  static void fields(auto& self, auto& io) {
    io(self.group, self.member_id, self.member_epoch, self.instance_id, self.rack,
       self.rebalance_timeout_ms, self.topics);
    io.since(1, self.pattern);
    io(self.assignor, self.owned);
  }
};

struct ConsumerGroupDescribeResponse {
  struct Topic {
    Uuid id;
    std::string name;
    std::vector<std::int32_t> partitions{};

    static void fields(auto& self, auto& io) { io(self.id, self.name, self.partitions); }
  };
  struct Assignment {
    std::vector<Topic> topics;

    static void fields(auto& self, auto& io) { io(self.topics); }
  };
  struct Member {
    std::string id;
    std::optional<std::string> instance_id{}, rack{};
    std::int32_t epoch = 0;
    std::string client_id{}, client_host{};
    std::vector<std::string> topics{};
    std::optional<std::string> pattern{};
    Assignment assignment{}, target{};
    std::int8_t type = 1;  // 0 would be a member with the classic protocol

    static void fields(auto& self, auto& io) {
      io(self.id, self.instance_id, self.rack, self.epoch, self.client_id, self.client_host,
         self.topics, self.pattern, self.assignment, self.target);
      io.since(1, self.type);
    }
  };
  struct Group {
    ErrorCode error = ErrorCode::none;
    std::optional<std::string> message{};
    std::string_view name{}, state{};
    std::int32_t epoch = 0, assignment_epoch = 0;
    std::string assignor{};
    std::vector<Member> members{};
    // A bit for each operation of Kafka's ACLs. The default means that it was not requested.
    std::int32_t operations = std::numeric_limits<std::int32_t>::min();

    static void fields(auto& self, auto& io) {
      io(self.error, self.message, self.name, self.state, self.epoch, self.assignment_epoch,
         self.assignor, self.members, self.operations);
    }
  };

  std::int32_t throttle_time_ms = 0;
  std::vector<Group> groups{};

  static void fields(auto& self, auto& io) { io(self.throttle_time_ms, self.groups); }
};

struct ConsumerGroupDescribeRequest {
  static constexpr Api api{
      .key = 69, .name = "ConsumerGroupDescribe", .min = 0, .max = 1, .flexible = 0};
  using Response = ConsumerGroupDescribeResponse;

  std::vector<std::string_view> groups;
  bool wants_operations = false;

  static void fields(auto& self, auto& io) { io(self.groups, self.wants_operations); }
};

}  // namespace warren::kafka
