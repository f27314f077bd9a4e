// ConsumerMembership: the members of a group of KIP-848. With each heartbeat, a member takes a step
// towards the target that the leader has computed. It is replicated, and measures no time:
// GroupWatch does. Owned by a Group; pure.
// docs/internals/decisions/0069-kafka-consumer-protocol.md.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>

#include "broker/protocols/kafka/groups/consumers/partition_owners.h"
#include "broker/protocols/kafka/groups/membership.h"

namespace warren::kafka {

struct ConsumerMember {
  // The numbers are stored.
  enum class Phase : std::uint8_t {
    waiting,   // for a target, or for other members to release partitions
    stable,    // it has the whole target of its epoch
    revoking,  // it must release partitions
    released,  // it did not have them when they were revoked, so it may never report their release
    away       // a static member has left, and its target is kept
  };

  std::uint64_t number = 0;  // a static member's successor keeps it
  // The numbers of its timeouts. The second is 0 unless it has revoked partitions.
  std::uint64_t session_timer = 0, rebalance_timer = 0;
  std::uint32_t session_timeout_ms = 0, rebalance_timeout_ms = 0;
  std::optional<std::string> instance_id, rack;
  std::string client_id, client_host;
  std::optional<Assignor> assignor;
  std::uint64_t subscription = 0;
  std::int32_t subscribed_epoch = 0;  // the first epoch whose target respects its subscription
  std::int32_t epoch = 0;
  std::int32_t reported_epoch = 0;  // the responses with later ones may have been lost
  Phase phase = Phase::waiting;
  bool has_rejoined = false;  // with the same id, so its request to leave may still be on its way
  Write last_write;

  static void fields(auto& self, auto& io) {
    io(self.number, self.session_timer, self.rebalance_timer, self.session_timeout_ms,
       self.rebalance_timeout_ms, self.instance_id, self.rack, self.client_id, self.client_host,
       self.assignor, self.subscription, self.subscribed_epoch, self.epoch, self.reported_epoch,
       self.phase, self.has_rejoined, self.last_write);
  }
};

class ConsumerMembership {
 public:
  using Heartbeat = group_action::Heartbeat;
  using Members = std::map<std::string, ConsumerMember, std::less<>>;  // by id
  using Subscriptions = std::map<std::uint64_t, Subscription>;         // by number

  GroupOutcome heartbeat(const Heartbeat& heartbeat, Change& change);
  void assign(const group_action::Assign& assign, Change& change);
  // Removes a member, also a static one.
  ErrorCode leave(const MemberName& name, Change& change);
  void time_out(const group_action::TimeOut& timeouts, Change& change);
  void remove_all(Change& change);

  // For a heartbeat that neither joins nor leaves.
  ErrorCode check(const Heartbeat& heartbeat) const;
  // Whether it must be applied, apart from its subscription. REQUIRES: check() has accepted it.
  bool is_changed_by(const Heartbeat& heartbeat) const;
  ErrorCode check_epoch(const MemberName& name, std::int32_t epoch) const;
  ErrorCode admit_commit(const group_action::Commit& commit) const;
  // The views point into the subscriptions.
  std::set<std::string_view> subscribed_names() const;
  // The one that most members ask for.
  Assignor assignor() const;
  RebalanceRun rebalances(Stamp now) const { return run_.at(now, state_, state_since_); }
  // Checks what the other functions rely on, after it was read from a snapshot.
  bool is_valid() const;

  // Tells it from an earlier group of the same name, whose epochs were the same.
  std::uint64_t number() const { return number_; }
  GroupState state() const { return state_; }
  Stamp state_since() const { return state_since_; }
  std::int32_t epoch() const { return epoch_; }
  std::int32_t target_epoch() const { return target_epoch_; }
  const Members& members() const { return members_; }
  const Subscriptions& subscriptions() const { return subscriptions_; }
  const PartitionOwners& partitions() const { return partitions_; }
  // An estimate that is equal on all replicas. It visits all members and subscriptions.
  std::size_t memory_bytes() const;

  static void fields(auto& self, auto& io) {
    io(self.number_, self.state_, self.state_since_, self.epoch_, self.target_epoch_, self.members_,
       self.subscriptions_, self.partitions_, self.run_);
  }

 private:
  using Phase = ConsumerMember::Phase;

  ErrorCode check_name(const MemberName& name) const;
  Members::const_iterator find_instance(const std::optional<std::string>& instance_id) const;
  Subscriptions::const_iterator find_shared(const Subscription& subscription) const;
  bool has_room(const Heartbeat& heartbeat, const Change& change) const;
  // Returns an outcome if the heartbeat may be older than the member's last one.
  std::optional<GroupOutcome> refuse_if_delayed(ConsumerMember& member, const Heartbeat& heartbeat,
                                                Change& change);
  GroupOutcome join(const Heartbeat& heartbeat, Change& change);
  ErrorCode leave_temporarily(const MemberName& name, Change& change);
  void update(ConsumerMember& member, const Heartbeat& heartbeat, Change& change);
  // Returns true if the group needs a new target.
  bool subscribe(ConsumerMember& member, const Subscription& subscription, Change& change);
  void reconcile(ConsumerMember& member, const std::optional<PartitionSet>& owned, Change& change);
  void release_all(ConsumerMember& member);
  void remove_members(const std::function<bool(const ConsumerMember&)>& matches, Change& change);
  void erase_unused_subscriptions();
  void update_state(Stamp now);

  std::uint64_t number_ = 0;
  GroupState state_ = GroupState::empty;
  Stamp state_since_;
  std::int32_t epoch_ = 0, target_epoch_ = 0;
  Members members_;
  Subscriptions subscriptions_;
  PartitionOwners partitions_;
  RebalanceRun run_;
};

}  // namespace warren::kafka
