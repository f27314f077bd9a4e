// OffsetCommit, OffsetFetch and OffsetDelete: the requests for a group's offsets. Plain values.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "broker/protocols/kafka/codec/api.h"
#include "broker/protocols/kafka/codec/error_code.h"

namespace warren::kafka {

struct OffsetTopicErrors {
  struct Partition {
    std::int32_t index = 0;
    ErrorCode error = ErrorCode::none;

    static void fields(auto& self, auto& io) { io(self.index, self.error); }
  };

  std::string_view name;
  std::vector<Partition> partitions{};

  static void fields(auto& self, auto& io) { io(self.name, self.partitions); }
};

struct OffsetCommitResponse {
  std::int32_t throttle_time_ms = 0;
  std::vector<OffsetTopicErrors> topics{};

  static void fields(auto& self, auto& io) {
    io.since(3, self.throttle_time_ms);
    io(self.topics);
  }
};

struct OffsetCommitRequest {
  static constexpr Api api{.key = 8, .name = "OffsetCommit", .min = 0, .max = 9, .flexible = 8};
  using Response = OffsetCommitResponse;

  struct Partition {
    std::int32_t index = 0;
    std::int32_t leader_epoch = -1;
    std::int64_t offset = 0;
    std::optional<std::string_view> metadata;
    std::int64_t timestamp_ms = -1;  // ignored: retention counts from the commit's arrival

    static void fields(auto& self, auto& io) {
      io(self.index, self.offset);
      io.since(6, self.leader_epoch);
      io.between(1, 1, self.timestamp_ms);
      io(self.metadata);
    }
  };
  struct Topic {
    std::string_view name;
    std::vector<Partition> partitions;

    static void fields(auto& self, auto& io) { io(self.name, self.partitions); }
  };

  std::string_view group;
  std::int32_t generation = -1;
  std::string member_id;
  std::optional<std::string> instance_id;
  std::int64_t retention_ms = -1;
  std::vector<Topic> topics;

  static void fields(auto& self, auto& io) {
    io(self.group);
    io.since(1, self.generation, self.member_id);
    io.since(7, self.instance_id);
    io.between(2, 4, self.retention_ms);
    io(self.topics);
  }
};

struct OffsetFetchResponse {
  struct Partition {
    std::int32_t index = 0;
    std::int64_t offset = -1;
    std::int32_t leader_epoch = -1;
    std::optional<std::string> metadata{""};
    ErrorCode error = ErrorCode::none;

    static void fields(auto& self, auto& io) {
      io(self.index, self.offset);
      io.since(5, self.leader_epoch);
      io(self.metadata, self.error);
    }
  };
  struct Topic {
    std::string name;
    std::vector<Partition> partitions{};

    static void fields(auto& self, auto& io) { io(self.name, self.partitions); }
  };
  struct Group {
    std::string_view name;
    std::vector<Topic> topics{};
    ErrorCode error = ErrorCode::none;

    static void fields(auto& self, auto& io) { io(self.name, self.topics, self.error); }
  };

  std::int32_t throttle_time_ms = 0;
  Group only{};                 // until version 7
  std::vector<Group> groups{};  // from version 8

  static void fields(auto& self, auto& io) {
    io.since(3, self.throttle_time_ms);
    io.until(7, self.only.topics);
    io.between(2, 7, self.only.error);
    io.since(8, self.groups);
  }
};

struct OffsetFetchRequest {
  static constexpr Api api{.key = 9, .name = "OffsetFetch", .min = 0, .max = 9, .flexible = 6};
  using Response = OffsetFetchResponse;

  struct Topic {
    std::string_view name;
    std::vector<std::int32_t> partitions;

    static void fields(auto& self, auto& io) { io(self.name, self.partitions); }
  };
  struct Group {
    std::string_view name;
    // These two belong to the groups of KIP-848.
    std::optional<std::string_view> member_id;
    std::int32_t member_epoch = -1;
    std::optional<std::vector<Topic>> topics;  // unset: all that have offsets

    static void fields(auto& self, auto& io) {
      io(self.name);
      io.since(9, self.member_id, self.member_epoch);
      io(self.topics);
    }
  };

  Group only;                 // until version 7
  std::vector<Group> groups;  // from version 8
  bool requires_stable = false;

  static void fields(auto& self, auto& io) {
    io.until(7, self.only.name, self.only.topics);
    io.since(8, self.groups);
    io.since(7, self.requires_stable);
  }
};

struct OffsetDeleteResponse {
  ErrorCode error = ErrorCode::none;
  std::int32_t throttle_time_ms = 0;
  std::vector<OffsetTopicErrors> topics{};

  static void fields(auto& self, auto& io) { io(self.error, self.throttle_time_ms, self.topics); }
};

struct OffsetDeleteRequest {
  static constexpr Api api{.key = 47, .name = "OffsetDelete", .min = 0, .max = 0};
  using Response = OffsetDeleteResponse;

  struct Partition {
    std::int32_t index = 0;

    static void fields(auto& self, auto& io) { io(self.index); }
  };
  struct Topic {
    std::string_view name;
    std::vector<Partition> partitions;

    static void fields(auto& self, auto& io) { io(self.name, self.partitions); }
  };

  std::string_view group;
  std::vector<Topic> topics;

  static void fields(auto& self, auto& io) { io(self.group, self.topics); }
};

}  // namespace warren::kafka
