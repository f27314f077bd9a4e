// PartitionOwners: the owner and the target of each partition that a group of KIP-848 reads.
// Members are named by their numbers, and 0 is nobody. Most functions visit all partitions. Owned
// by a ConsumerMembership; pure.
#pragma once

#include <compare>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "broker/protocols/kafka/groups/consumers/subscription.h"

namespace warren::kafka {

class PartitionOwners {
 public:
  struct TopicKey {
    std::string name;
    catalog::TopicId id;

    auto operator<=>(const TopicKey&) const = default;
    static void fields(auto& self, auto& io) { io(self.name, self.id); }
  };
  struct Partition {
    std::uint64_t owner = 0, target = 0;
    std::int32_t since_epoch = 0;  // the owner's epoch when it got the partition
    bool is_revoked = false;       // the owner must release it

    static void fields(auto& self, auto& io) {
      io(self.owner, self.target, self.since_epoch, self.is_revoked);
    }
  };
  using Topics = std::map<TopicKey, std::vector<Partition>>;

  // Compares the partitions that a member reports with those that it owns.
  struct Comparison {
    bool has_foreign = false, has_revoked = false, lacks_own = false;
  };
  struct Size {
    std::size_t partitions = 0, bytes = 0;
  };

  void add(const std::vector<SubscribedTopic>& topics);
  // Also removes the topics that have no owner and are not subscribed to.
  void set_targets(const TargetAssignment& targets, const std::set<catalog::TopicId>& subscribed);
  // Revokes the member's partitions that have another target. Returns their lowest `since_epoch`.
  std::optional<std::int32_t> revoke(std::uint64_t member);
  void release_revoked(std::uint64_t member);
  void release_all(const std::set<std::uint64_t>& members);
  // Gives it those of its target that are free. Returns true if it then has its whole target.
  bool grant(std::uint64_t member, std::int32_t epoch);

  const Topics& topics() const { return topics_; }
  // True if it lacks partitions of its target, and none of those is free.
  bool must_wait(std::uint64_t member) const;
  // Without the revoked partitions.
  PartitionSet assignment(std::uint64_t member) const;
  Comparison compare(std::uint64_t member, const PartitionSet& reported) const;
  // Null if it has no owner. A deleted topic and its successor count as one.
  const Partition* find_owned(const std::string& topic, std::size_t partition) const;
  Size size() const;
  // By how much add() would increase size().
  Size growth(const std::vector<SubscribedTopic>& topics) const;

  static void fields(auto& self, auto& io) { io(self.topics_); }

 private:
  Topics topics_;
};

}  // namespace warren::kafka
