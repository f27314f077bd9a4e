// Membership: the members of one group and its rebalances, with the behaviour of Kafka's classic
// group coordinator. It is replicated, and measures no time: GroupWatch does. Owned by a Group;
// pure. docs/internals/decisions/0054-kafka-groups.md.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "broker/protocols/kafka/groups/change.h"
#include "broker/protocols/kafka/groups/group_command.h"
#include "broker/protocols/kafka/groups/group_description.h"

namespace warren::kafka {

struct Member {
  std::uint64_t number = 0;  // unique in its Raft group
  std::optional<std::string> instance_id;
  std::string client_id, client_host;
  std::uint32_t session_timeout_ms = 0, rebalance_timeout_ms = 0;
  std::vector<MemberProtocol> protocols;
  std::string assignment;
  Write last_join;
  bool is_new = false;      // it has not been in any generation
  bool has_joined = false;  // for the next generation
  bool has_synced = false;  // in this generation

  // Null if it does not support that protocol.
  const std::string* metadata_for(std::string_view protocol) const;

  static void fields(auto& self, auto& io) {
    io(self.number, self.instance_id, self.client_id, self.client_host, self.session_timeout_ms,
       self.rebalance_timeout_ms, self.protocols, self.assignment, self.last_join, self.is_new,
       self.has_joined, self.has_synced);
  }
};

// A client that was given an id, and has yet to join with it.
struct PendingMember {
  std::uint64_t number = 0;
  std::uint32_t session_timeout_ms = 0;

  static void fields(auto& self, auto& io) { io(self.number, self.session_timeout_ms); }
};

// Limits how long the group waits for joins or for syncs.
struct PhaseTimer {
  // The first rebalance of an empty group waits for more members, again after each new one.
  struct InitialDelay {
    std::uint32_t step_ms = 0, left_ms = 0;
    bool has_new_member = false;

    static void fields(auto& self, auto& io) {
      io(self.step_ms, self.left_ms, self.has_new_member);
    }
  };

  std::uint64_t number = 0;  // 0: it does not run
  Stamp since{};
  std::uint32_t period_ms = 0;
  std::optional<InitialDelay> initial{};

  static void fields(auto& self, auto& io) {
    io(self.number, self.since, self.period_ms, self.initial);
  }
};

// The rebalances since the group was last empty, or stable for `settle_ms`.
struct RebalanceRun {
  static constexpr std::uint64_t settle_ms = 30'000;

  Stamp since{};
  std::uint32_t count = 0;

  // Returns the run as of `now`, for a group that has been in `state` since `state_since`.
  RebalanceRun at(Stamp now, GroupState state, Stamp state_since) const;

  static void fields(auto& self, auto& io) { io(self.since, self.count); }
};

class Membership {
 public:
  using Members = std::map<std::string, Member, std::less<>>;  // by id
  using PendingMembers = std::map<std::string, PendingMember, std::less<>>;

  Membership() = default;
  explicit Membership(Stamp created_at) : state_since_(created_at) {}

  GroupOutcome join(group_action::Join join, Change& change);
  ErrorCode sync(group_action::Sync sync, Change& change);
  ErrorCode leave(const MemberName& name, Change& change);
  void time_out(const group_action::TimeOut& timeouts, Change& change);
  void remove_all(Change& change) {
    remove_members([](const Member&) { return true; }, change);
  }
  // Whether that client may commit offsets. If it is a member, the commit counts as a heartbeat.
  ErrorCode admit_commit(const MemberName& name, std::int32_t generation, Change& change) const;
  // Has no effect if the group has a type.
  void restore_protocol_type(std::string type);

  // Whether it is a member, and if a generation is given, whether that is the current one.
  ErrorCode check(const MemberName& name, std::optional<std::int32_t> generation = {}) const;
  // How long the member may be silent. Nothing while it waits for the others.
  std::optional<std::uint32_t> timeout_ms(const Member& member) const;
  // The views point into the members. Returns nothing if the members are not consumers, or their
  // metadata cannot be read.
  std::optional<std::set<std::string_view>> subscriptions() const;
  RebalanceRun rebalances(Stamp now) const { return run_.at(now, state_, state_since_); }
  // Checks what the other functions rely on, after it was read from a snapshot.
  bool is_valid() const;

  GroupState state() const { return state_; }
  Stamp state_since() const { return state_since_; }
  std::int32_t generation() const { return generation_; }
  // The number of the Write with which the generation began.
  std::uint64_t generation_start() const { return generation_start_; }
  const std::string& protocol_type() const { return protocol_type_; }
  const std::string& protocol() const { return protocol_; }
  const std::string& leader() const { return leader_; }
  // The id that a static leader had before it was last replaced.
  const std::string& former_leader() const { return former_leader_; }
  const Members& members() const { return members_; }
  const PendingMembers& pending() const { return pending_; }
  const PhaseTimer& timer() const { return timer_; }
  // An estimate that is equal on all replicas. It visits all members.
  std::size_t memory_bytes() const;

  static void fields(auto& self, auto& io) {
    io(self.state_, self.state_since_, self.generation_, self.generation_start_,
       self.protocol_type_, self.protocol_, self.leader_, self.former_leader_, self.members_,
       self.pending_, self.timer_, self.run_);
  }

 private:
  using Join = group_action::Join;

  bool accepts_protocols(const Join& join) const;
  bool is_common(const MemberProtocol& protocol) const;
  bool has_room(std::size_t old_bytes, std::size_t new_bytes, const Change& change) const;
  const std::string* id_of_instance(std::string_view instance_id) const;
  bool may_add_instance(const Change& change) const;
  GroupOutcome add_pending(const Join& join, Change& change);
  GroupOutcome add_member(Join join, Change& change);
  GroupOutcome rejoin(Join join, Change& change);
  GroupOutcome replace_instance(const std::string& old_id, Join join, Change& change);
  GroupOutcome await_next_generation(Member& member, Change& change);
  ErrorCode assign(std::vector<group_action::Sync::Assignment> assignments, Change& change);
  void remove_members(const std::function<bool(const Member&)>& matches, Change& change);
  void erase_members(const std::function<bool(const Member&)>& matches);

  void prepare_rebalance(Change& change);
  void begin_initial_delay(std::uint32_t delay_ms, Change& change);
  void end_phase(Change& change);
  void complete_join_if_ready(Change& change);
  void complete_join(Change& change);
  std::string select_protocol() const;
  std::uint32_t rebalance_timeout_ms() const;
  void start_timer(std::uint32_t period_ms, Change& change);
  void enter(GroupState state, Change& change);

  GroupState state_ = GroupState::empty;
  Stamp state_since_;
  std::int32_t generation_ = 0;
  std::uint64_t generation_start_ = 0;
  std::string protocol_type_, protocol_;
  std::string leader_, former_leader_;
  Members members_;
  PendingMembers pending_;
  PhaseTimer timer_;
  RebalanceRun run_;
};

}  // namespace warren::kafka
