// GroupDescription: what listings and Kafka's tools see of a group. Plain values.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "broker/base/ids.h"
#include "broker/protocols/kafka/groups/consumers/subscription.h"

namespace warren::kafka {

// The values of the clients' group.protocol.
constexpr std::string_view classic_group_type = "classic", consumer_group_type = "consumer";

// The numbers are stored. The last two belong to KIP-848.
enum class GroupState : std::uint8_t {
  empty,
  preparing_rebalance,
  completing_rebalance,
  stable,
  assigning,
  reconciling
};

// Kafka's name of the state, such as "PreparingRebalance".
constexpr std::string_view state_name(GroupState state) {
  switch (state) {
    case GroupState::preparing_rebalance:
      return "PreparingRebalance";
    case GroupState::completing_rebalance:
      return "CompletingRebalance";
    case GroupState::stable:
      return "Stable";
    case GroupState::assigning:
      return "Assigning";
    case GroupState::reconciling:
      return "Reconciling";
    case GroupState::empty:
      break;
  }
  return "Empty";
}

struct MemberDescription {
  std::string id;
  std::optional<std::string> instance_id;  // of a static member
  std::string client_id, client_host;
  // Both are empty unless the group has_assignments(), and with KIP-848 the first always is.
  // consumer_protocol.h decodes those of consumers.
  std::string metadata, assignment;

  bool operator==(const MemberDescription&) const = default;
  static void fields(auto& self, auto& io) {
    io(self.id, self.instance_id, self.client_id, self.client_host, self.metadata, self.assignment);
  }
};

struct ConsumerDetail {
  std::int32_t epoch = 0;
  std::optional<std::string> rack;
  std::uint64_t subscription = 0;
  PartitionSet owned, target;

  bool operator==(const ConsumerDetail&) const = default;
  static void fields(auto& self, auto& io) {
    io(self.epoch, self.rack, self.subscription, self.owned, self.target);
  }
};

// The additional fields of a KIP-848 group. They are set if the members are listed.
struct ConsumerGroupDetail {
  std::int32_t target_epoch = 0;
  std::map<std::uint64_t, Subscription> subscriptions{};
  std::map<catalog::TopicId, std::string> topic_names{};
  std::map<std::string, ConsumerDetail> members{};  // by id

  bool operator==(const ConsumerGroupDetail&) const = default;
  static void fields(auto& self, auto& io) {
    io(self.target_epoch, self.subscriptions, self.topic_names, self.members);
  }
};

struct CommittedOffset {
  std::string topic;
  std::int32_t partition = 0;
  QueueId stream;           // the partition's; the offset ends with it
  std::int64_t offset = 0;  // of the next record to read
  std::int32_t leader_epoch = -1;
  std::string metadata{};
  std::uint64_t committed_at_ms = 0;  // since the Unix epoch; a commit or a reset ignores it

  bool operator==(const CommittedOffset&) const = default;
  static void fields(auto& self, auto& io) {
    io(self.topic, self.partition, self.stream, self.offset, self.leader_epoch, self.metadata,
       self.committed_at_ms);
  }
};

// The lists of a GroupDescription that are filled.
struct GroupDetail {
  bool members = false;
  bool offsets = false;
};

struct GroupDescription {
  std::string vhost, name;
  GroupState state = GroupState::empty;
  std::string protocol_type;  // "consumer", "connect", or empty if it only has offsets
  std::string protocol;       // the assignor; empty unless it has_assignments()
  std::int32_t generation = 0;
  std::string leader;  // a member's id, or empty
  std::uint32_t member_count = 0;
  // For how long, and in how many rebalances, the group has gone without being stable for 30 s.
  std::uint64_t rebalancing_ms = 0;
  std::uint32_t rebalances = 0;
  std::vector<MemberDescription> members;          // by id
  std::vector<CommittedOffset> offsets;            // by topic and partition
  std::optional<ConsumerGroupDetail> consumers{};  // a GroupPage encodes it separately

  std::string_view type() const { return consumers ? consumer_group_type : classic_group_type; }
  bool has_assignments() const { return consumers || state == GroupState::stable; }

  bool operator==(const GroupDescription&) const = default;
  static void fields(auto& self, auto& io) {
    io(self.vhost, self.name, self.state, self.protocol_type, self.protocol, self.generation,
       self.leader, self.member_count, self.rebalancing_ms, self.rebalances, self.members,
       self.offsets);
  }
};

}  // namespace warren::kafka
