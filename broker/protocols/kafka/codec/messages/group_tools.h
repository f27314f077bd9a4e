// DescribeGroups, ListGroups and DeleteGroups: the requests of Kafka's tools. Plain values.
#pragma once

#include <cstdint>
#include <limits>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "broker/base/bytes.h"
#include "broker/protocols/kafka/codec/api.h"
#include "broker/protocols/kafka/codec/error_code.h"

namespace warren::kafka {

struct DescribeGroupsResponse {
  struct Member {
    std::string id;
    std::optional<std::string> instance_id;
    std::string client_id, client_host;
    Bytes metadata, assignment;

    static void fields(auto& self, auto& io) {
      io(self.id);
      io.since(4, self.instance_id);
      io(self.client_id, self.client_host, self.metadata, self.assignment);
    }
  };
  struct Group {
    ErrorCode error = ErrorCode::none;
    std::string_view name{}, state{};
    std::string protocol_type{}, protocol{};
    std::vector<Member> members{};
    // A bit for each operation of Kafka's ACLs. The default means that it was not requested.
    std::int32_t operations = std::numeric_limits<std::int32_t>::min();

    static void fields(auto& self, auto& io) {
      io(self.error, self.name, self.state, self.protocol_type, self.protocol, self.members);
      io.since(3, self.operations);
    }
  };

  std::int32_t throttle_time_ms = 0;
  std::vector<Group> groups{};

  static void fields(auto& self, auto& io) {
    io.since(1, self.throttle_time_ms);
    io(self.groups);
  }
};

struct DescribeGroupsRequest {
  static constexpr Api api{.key = 15, .name = "DescribeGroups", .min = 0, .max = 5, .flexible = 5};
  using Response = DescribeGroupsResponse;

  std::vector<std::string_view> groups;
  bool wants_operations = false;

  static void fields(auto& self, auto& io) {
    io(self.groups);
    io.since(3, self.wants_operations);
  }
};

struct ListGroupsResponse {
  struct Group {
    std::string name, protocol_type;
    std::string_view state, type;

    static void fields(auto& self, auto& io) {
      io(self.name, self.protocol_type);
      io.since(4, self.state);
      io.since(5, self.type);
    }
  };

  std::int32_t throttle_time_ms = 0;
  ErrorCode error = ErrorCode::none;
  std::vector<Group> groups{};

  static void fields(auto& self, auto& io) {
    io.since(1, self.throttle_time_ms);
    io(self.error, self.groups);
  }
};

struct ListGroupsRequest {
  static constexpr Api api{.key = 16, .name = "ListGroups", .min = 0, .max = 5, .flexible = 3};
  using Response = ListGroupsResponse;

  std::vector<std::string_view> states, types;  // empty: all

  static void fields(auto& self, auto& io) {
    io.since(4, self.states);
    io.since(5, self.types);
  }
};

struct DeleteGroupsResponse {
  struct Group {
    std::string_view name;
    ErrorCode error = ErrorCode::none;

    static void fields(auto& self, auto& io) { io(self.name, self.error); }
  };

  std::int32_t throttle_time_ms = 0;
  std::vector<Group> groups{};

  static void fields(auto& self, auto& io) { io(self.throttle_time_ms, self.groups); }
};

struct DeleteGroupsRequest {
  static constexpr Api api{.key = 42, .name = "DeleteGroups", .min = 0, .max = 2, .flexible = 2};
  using Response = DeleteGroupsResponse;

  std::vector<std::string_view> groups;

  static void fields(auto& self, auto& io) { io(self.groups); }
};

}  // namespace warren::kafka
