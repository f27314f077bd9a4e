// Reads the metadata and the assignments of groups whose protocol type is "consumer". Those of
// other types are opaque. The readers read only the fields that all versions begin with, and
// return nothing if these are malformed. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace warren::kafka {

constexpr std::string_view consumer_protocol_type = "consumer";

struct AssignedTopic {
  std::string topic;
  std::vector<std::int32_t> partitions;

  bool operator==(const AssignedTopic&) const = default;
  static void fields(auto& self, auto& io) { io(self.topic, self.partitions); }
};

// The views point into `metadata`.
std::optional<std::vector<std::string_view>> subscribed_topics(std::string_view metadata);
// An empty assignment has no topics.
std::optional<std::vector<AssignedTopic>> assigned_topics(std::string_view assignment);
std::string encode_assignment(const std::vector<AssignedTopic>& topics);

}  // namespace warren::kafka
