// Subscription: what members of KIP-848 subscribe to, and the topics that this stands for. Plain
// values.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "broker/base/ids.h"
#include "broker/catalog/topics/topic_commands.h"

namespace warren::kafka {

// Each list is sorted, distinct and not empty.
using PartitionSet = std::map<catalog::TopicId, std::vector<std::int32_t>>;
// The number of the member that should own each partition.
using TargetAssignment = std::map<catalog::TopicId, std::vector<std::uint64_t>>;

// The numbers are stored.
enum class Assignor : std::uint8_t { uniform, range };

constexpr std::string_view assignor_name(Assignor assignor) {
  return assignor == Assignor::range ? "range" : "uniform";
}

struct SubscribedTopic {
  std::string name;
  catalog::TopicId id;
  std::uint32_t partition_count = 0;

  bool operator==(const SubscribedTopic&) const = default;
  static void fields(auto& self, auto& io) { io(self.name, self.id, self.partition_count); }
};

// Members with the same names, pattern and reader share one.
struct Subscription {
  std::vector<std::string> names;  // sorted and distinct
  std::string pattern{};
  std::string reader{};                   // identifies the permissions that limit the pattern
  std::vector<SubscribedTopic> topics{};  // sorted by their distinct names
  CatalogIndex resolved_at{};

  bool is_shared_with(const Subscription& other) const {
    return reader == other.reader && pattern == other.pattern && names == other.names;
  }
  // A node whose catalog lags must not undo a change.
  bool updates(const Subscription& stored) const {
    return resolved_at >= stored.resolved_at && topics != stored.topics;
  }

  bool operator==(const Subscription&) const = default;
  static void fields(auto& self, auto& io) {
    io(self.names, self.pattern, self.reader, self.topics, self.resolved_at);
  }
};

}  // namespace warren::kafka
