// FindCoordinator, JoinGroup, SyncGroup, Heartbeat and LeaveGroup: the requests of a group's
// members. Plain values.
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

struct FindCoordinatorResponse {
  struct Coordinator {
    std::string_view key;
    std::int32_t node = -1;
    std::string host{};
    std::int32_t port = -1;
    ErrorCode error = ErrorCode::none;
    std::optional<std::string> message{};

    static void fields(auto& self, auto& io) {
      io(self.key, self.node, self.host, self.port, self.error, self.message);
    }
  };

  std::int32_t throttle_time_ms = 0;
  Coordinator only{};                       // until version 3
  std::vector<Coordinator> coordinators{};  // from version 4

  static void fields(auto& self, auto& io) {
    io.since(1, self.throttle_time_ms);
    io.until(3, self.only.error);
    io.between(1, 3, self.only.message);
    io.until(3, self.only.node, self.only.host, self.only.port);
    io.since(4, self.coordinators);
  }
};

struct FindCoordinatorRequest {
  static constexpr Api api{.key = 10, .name = "FindCoordinator", .min = 0, .max = 6, .flexible = 3};
  using Response = FindCoordinatorResponse;
  enum class KeyType : std::int8_t { group, transaction };

  std::string_view key;
  KeyType key_type = KeyType::group;
  std::vector<std::string_view> keys;

  static void fields(auto& self, auto& io) {
    io.until(3, self.key);
    io.since(1, self.key_type);
    io.since(4, self.keys);
  }
};

struct JoinGroupResponse {
  struct Member {
    std::string id;
    std::optional<std::string> instance_id;
    Bytes metadata;

    static void fields(auto& self, auto& io) {
      io(self.id);
      io.since(5, self.instance_id);
      io(self.metadata);
    }
  };

  std::int32_t throttle_time_ms = 0;
  ErrorCode error = ErrorCode::none;
  std::int32_t generation = -1;
  std::optional<std::string> protocol_type{};
  std::optional<std::string> protocol{};  // must be set until version 6
  std::string leader{};
  bool skips_assignment = false;
  std::string member_id{};
  std::vector<Member> members{};

  static void fields(auto& self, auto& io) {
    io.since(2, self.throttle_time_ms);
    io(self.error, self.generation);
    io.since(7, self.protocol_type);
    io(self.protocol, self.leader);
    io.since(9, self.skips_assignment);
    io(self.member_id, self.members);
  }
};

struct JoinGroupRequest {
  static constexpr Api api{.key = 11, .name = "JoinGroup", .min = 0, .max = 9, .flexible = 6};
  using Response = JoinGroupResponse;

  struct Protocol {
    std::string name;
    Bytes metadata;

    static void fields(auto& self, auto& io) { io(self.name, self.metadata); }
  };

  std::string group;
  std::int32_t session_timeout_ms = 0, rebalance_timeout_ms = -1;
  std::string member_id;
  std::optional<std::string> instance_id;
  std::string protocol_type;
  std::vector<Protocol> protocols;
  std::optional<std::string_view> reason;

  static void fields(auto& self, auto& io) {
    io(self.group, self.session_timeout_ms);
    io.since(1, self.rebalance_timeout_ms);
    io(self.member_id);
    io.since(5, self.instance_id);
    io(self.protocol_type, self.protocols);
    io.since(8, self.reason);
  }
};

struct SyncGroupResponse {
  std::int32_t throttle_time_ms = 0;
  ErrorCode error = ErrorCode::none;
  std::optional<std::string> protocol_type{}, protocol{};
  Bytes assignment{};

  static void fields(auto& self, auto& io) {
    io.since(1, self.throttle_time_ms);
    io(self.error);
    io.since(5, self.protocol_type, self.protocol);
    io(self.assignment);
  }
};

struct SyncGroupRequest {
  static constexpr Api api{.key = 14, .name = "SyncGroup", .min = 0, .max = 5, .flexible = 4};
  using Response = SyncGroupResponse;

  struct Assignment {
    std::string member_id;
    Bytes bytes;

    static void fields(auto& self, auto& io) { io(self.member_id, self.bytes); }
  };

  std::string group;
  std::int32_t generation = 0;
  std::string member_id;
  std::optional<std::string> instance_id, protocol_type, protocol;
  std::vector<Assignment> assignments;

  static void fields(auto& self, auto& io) {
    io(self.group, self.generation, self.member_id);
    io.since(3, self.instance_id);
    io.since(5, self.protocol_type, self.protocol);
    io(self.assignments);
  }
};

struct HeartbeatResponse {
  std::int32_t throttle_time_ms = 0;
  ErrorCode error = ErrorCode::none;

  static void fields(auto& self, auto& io) {
    io.since(1, self.throttle_time_ms);
    io(self.error);
  }
};

struct HeartbeatRequest {
  static constexpr Api api{.key = 12, .name = "Heartbeat", .min = 0, .max = 4, .flexible = 4};
  using Response = HeartbeatResponse;

  std::string_view group;
  std::int32_t generation = 0;
  std::string member_id;
  std::optional<std::string> instance_id;

  static void fields(auto& self, auto& io) {
    io(self.group, self.generation, self.member_id);
    io.since(3, self.instance_id);
  }
};

struct LeaveGroupResponse {
  struct Member {
    std::string id;
    std::optional<std::string> instance_id;
    ErrorCode error = ErrorCode::none;

    static void fields(auto& self, auto& io) { io(self.id, self.instance_id, self.error); }
  };

  std::int32_t throttle_time_ms = 0;
  ErrorCode error = ErrorCode::none;
  std::vector<Member> members{};

  static void fields(auto& self, auto& io) {
    io.since(1, self.throttle_time_ms);
    io(self.error);
    io.since(3, self.members);
  }
};

struct LeaveGroupRequest {
  static constexpr Api api{.key = 13, .name = "LeaveGroup", .min = 0, .max = 5, .flexible = 4};
  using Response = LeaveGroupResponse;

  struct Member {
    std::string id;
    std::optional<std::string> instance_id{};
    std::optional<std::string_view> reason{};

    static void fields(auto& self, auto& io) {
      io(self.id, self.instance_id);
      io.since(5, self.reason);
    }
  };

  std::string_view group;
  std::string member_id;
  std::vector<Member> members;

  static void fields(auto& self, auto& io) {
    io(self.group);
    io.until(2, self.member_id);
    io.since(3, self.members);
  }
};

}  // namespace warren::kafka
