#include "broker/protocols/kafka/groups/membership.h"

#include <algorithm>
#include <limits>
#include <utility>

#include "broker/base/check.h"
#include "broker/protocols/kafka/groups/consumer_protocol.h"
#include "broker/protocols/kafka/groups/group_limits.h"

namespace warren::kafka {

namespace {

// A client whose first join times out comes back with another id, so the group must not wait for
// its earlier attempts for ever.
constexpr std::uint32_t new_member_timeout_ms = 300'000;
// While no member joins, each period costs a command, and clients choose their rebalance timeout.
constexpr std::uint32_t shortest_repeated_wait_ms = 1'000;
constexpr std::size_t bytes_per_member = 320, bytes_per_protocol = 64, bytes_per_pending = 96;

std::size_t protocol_bytes(const std::vector<MemberProtocol>& protocols) {
  std::size_t bytes = 0;
  for (const MemberProtocol& protocol : protocols)
    bytes += bytes_per_protocol + protocol.name.size() + protocol.metadata.size();
  return bytes;
}

// Without its assignment. `member` is a Member or a Join.
std::size_t member_bytes(std::string_view id, const std::optional<std::string>& instance_id,
                         const auto& member) {
  return bytes_per_member + id.size() + (instance_id ? instance_id->size() : 0) +
         member.client_id.size() + member.client_host.size() + protocol_bytes(member.protocols);
}

void update_member(Member& member, group_action::Join& join, Change& change) {
  member.client_id = std::move(join.client_id);
  member.client_host = std::move(join.client_host);
  member.session_timeout_ms = join.session_timeout_ms;
  member.rebalance_timeout_ms = join.rebalance_timeout_ms;
  member.protocols = std::move(join.protocols);
  member.last_join = change.write();
  change.renewed.push_back(member.number);
}

// Negative generations belong to clients outside the group.
std::int32_t generation_after(std::int32_t generation) {
  return generation == std::numeric_limits<std::int32_t>::max() ? 1 : generation + 1;
}

}  // namespace

const std::string* Member::metadata_for(std::string_view protocol) const {
  const auto found = std::ranges::find(protocols, protocol, &MemberProtocol::name);
  return found == protocols.end() ? nullptr : &found->metadata;
}

GroupOutcome Membership::join(Join join, Change& change) {
  if (!accepts_protocols(join)) return {ErrorCode::inconsistent_group_protocol};
  const bool is_pending = pending_.contains(join.member.id);
  if (!join.is_new && !is_pending) return rejoin(std::move(join), change);
  if (members_.contains(join.member.id)) return {ErrorCode::unknown_member_id};
  if (join.member.instance_id) {
    if (is_pending) return {ErrorCode::unknown_member_id};
    if (const std::string* old_id = id_of_instance(*join.member.instance_id))
      return replace_instance(std::string(*old_id), std::move(join), change);
    if (!may_add_instance(change)) return {write_conflict};
  }
  if (!is_pending && members_.size() + pending_.size() >= group_limits::members)
    return {ErrorCode::group_max_size_reached};
  if (join.is_new && join.confirms_id && !join.member.instance_id) return add_pending(join, change);
  return add_member(std::move(join), change);
}

// A member that joins again is also compared with its own earlier protocols.
bool Membership::accepts_protocols(const Join& join) const {
  if (join.protocol_type.empty()) return false;
  if (state_ != GroupState::empty && join.protocol_type != protocol_type_) return false;
  return std::ranges::any_of(join.protocols, std::bind_front(&Membership::is_common, this));
}

bool Membership::is_common(const MemberProtocol& protocol) const {
  return std::ranges::all_of(
      members_, [&](const auto& one) { return one.second.metadata_for(protocol.name) != nullptr; });
}

bool Membership::has_room(std::size_t old_bytes, std::size_t new_bytes,
                          const Change& change) const {
  if (new_bytes <= old_bytes) return true;
  const std::size_t growth = new_bytes - old_bytes;
  return growth <= change.room_bytes && memory_bytes() + growth <= group_limits::membership_bytes;
}

const std::string* Membership::id_of_instance(std::string_view instance_id) const {
  for (const auto& [id, member] : members_)
    if (member.instance_id && *member.instance_id == instance_id) return &id;
  return nullptr;
}

// A delayed join would fence a successor that was removed, but does not know that yet. A generation
// or a timer begins between that one's join and the end of its session, so the client must have
// been waiting after the latest of these.
bool Membership::may_add_instance(const Change& change) const {
  return !change.checks_new_instance ||
         (change.seen != 0 && change.seen >= std::max(generation_start_, timer_.number));
}

GroupOutcome Membership::add_pending(const Join& join, Change& change) {
  if (!has_room(0, bytes_per_pending + join.member.id.size(), change))
    return {ErrorCode::group_max_size_reached};
  pending_[join.member.id] = {change.next_number(), join.session_timeout_ms};
  return {ErrorCode::member_id_required};
}

GroupOutcome Membership::add_member(Join join, Change& change) {
  if (!has_room(0, member_bytes(join.member.id, join.member.instance_id, join), change))
    return {ErrorCode::group_max_size_reached};
  pending_.erase(join.member.id);
  if (members_.empty()) {
    protocol_type_ = std::move(join.protocol_type);
    leader_ = join.member.id;
  }
  Member& member = members_[join.member.id];
  member.number = change.next_number();
  member.instance_id = std::move(join.member.instance_id);
  member.is_new = true;
  update_member(member, join, change);
  if (timer_.initial) timer_.initial->has_new_member = true;
  if (state_ != GroupState::empty) return await_next_generation(member, change);
  member.has_joined = true;
  prepare_rebalance(change);
  begin_initial_delay(join.initial_delay_ms, change);
  return {};
}

// A member that has lost its response gets the same one again. The leader of a stable group joins
// again to ask for a rebalance, for example when a topic has more partitions.
GroupOutcome Membership::rejoin(Join join, Change& change) {
  if (const ErrorCode error = check(join.member); error != ErrorCode::none) return {error};
  const std::string& id = join.member.id;
  Member& member = members_.at(id);
  if (!change.may_replace(member.last_join)) return {write_conflict};
  if (!has_room(member_bytes(id, member.instance_id, member),
                member_bytes(id, member.instance_id, join), change))
    return {ErrorCode::group_max_size_reached};
  const bool needs_no_rebalance =
      member.protocols == join.protocols && (state_ == GroupState::completing_rebalance ||
                                             (state_ == GroupState::stable && id != leader_));
  update_member(member, join, change);
  return needs_no_rebalance ? GroupOutcome() : await_next_generation(member, change);
}

// While the leader computes an assignment, it knows the instance by its old id. Only a stable group
// can therefore do without a rebalance.
GroupOutcome Membership::replace_instance(const std::string& old_id, Join join, Change& change) {
  const Member& old = members_.at(old_id);
  if (!change.may_replace(old.last_join)) return {write_conflict};
  if (!has_room(member_bytes(old_id, old.instance_id, old),
                member_bytes(join.member.id, old.instance_id, join), change))
    return {ErrorCode::group_max_size_reached};
  auto node = members_.extract(old_id);
  node.key() = join.member.id;
  Member& member = members_.insert(std::move(node)).position->second;
  member.number = change.next_number();
  update_member(member, join, change);
  if (leader_ == old_id) former_leader_ = std::exchange(leader_, join.member.id);
  if (state_ == GroupState::stable && select_protocol() == protocol_)
    return {ErrorCode::none, Join::keeps_assignment};
  return await_next_generation(member, change);
}

GroupOutcome Membership::await_next_generation(Member& member, Change& change) {
  prepare_rebalance(change);
  member.has_joined = true;
  complete_join_if_ready(change);
  return {};
}

ErrorCode Membership::sync(group_action::Sync sync, Change& change) {
  if (const ErrorCode error = check(sync.member, sync.generation); error != ErrorCode::none)
    return error;
  if ((sync.protocol_type && *sync.protocol_type != protocol_type_) ||
      (sync.protocol && *sync.protocol != protocol_))
    return ErrorCode::inconsistent_group_protocol;
  if (state_ == GroupState::preparing_rebalance) return ErrorCode::rebalance_in_progress;
  Member& member = members_.at(sync.member.id);
  member.has_synced = true;
  change.renewed.push_back(member.number);
  if (state_ == GroupState::completing_rebalance && sync.member.id == leader_)
    if (const ErrorCode error = assign(std::move(sync.assignments), change);
        error != ErrorCode::none)
      return error;
  if (std::ranges::all_of(members_, [](const auto& one) { return one.second.has_synced; }))
    timer_ = {};
  return ErrorCode::none;
}

// A member that the leader has left out gets an empty assignment.
ErrorCode Membership::assign(std::vector<group_action::Sync::Assignment> assignments,
                             Change& change) {
  std::size_t bytes = 0;
  for (const auto& assignment : assignments)
    bytes += assignment.bytes.size();
  if (!has_room(0, bytes, change)) {
    prepare_rebalance(change);
    return ErrorCode::group_max_size_reached;
  }
  for (auto& assignment : assignments)
    if (const auto found = members_.find(assignment.member); found != members_.end())
      found->second.assignment = std::move(assignment.bytes);
  enter(GroupState::stable, change);
  return ErrorCode::none;
}

ErrorCode Membership::leave(const MemberName& name, Change& change) {
  if (pending_.erase(name.id) > 0) {
    complete_join_if_ready(change);
    return ErrorCode::none;
  }
  const Member* leaving = nullptr;
  if (name.id.empty()) {
    const std::string* id = name.instance_id ? id_of_instance(*name.instance_id) : nullptr;
    if (id == nullptr) return ErrorCode::unknown_member_id;
    leaving = &members_.at(*id);
    if (!change.may_replace(leaving->last_join)) return write_conflict;
  } else {
    if (const ErrorCode error = check(name); error != ErrorCode::none) return error;
    leaving = &members_.at(name.id);
  }
  remove_members([number = leaving->number](const Member& one) { return one.number == number; },
                 change);
  return ErrorCode::none;
}

// A member may have begun to wait since its timeout was reported.
void Membership::time_out(const group_action::TimeOut& timeouts, Change& change) {
  const std::set<std::uint64_t> silent(timeouts.members.begin(), timeouts.members.end());
  std::erase_if(pending_, [&](const auto& one) { return silent.contains(one.second.number); });
  remove_members([&](const Member& one) { return silent.contains(one.number) && timeout_ms(one); },
                 change);
  if (timeouts.timer != 0 && timeouts.timer == timer_.number) end_phase(change);
}

void Membership::remove_members(const std::function<bool(const Member&)>& matches, Change& change) {
  const std::size_t before = members_.size();
  erase_members(matches);
  if (members_.size() < before) prepare_rebalance(change);
  complete_join_if_ready(change);
}

void Membership::erase_members(const std::function<bool(const Member&)>& matches) {
  std::erase_if(members_, [&](const auto& one) { return matches(one.second); });
  if (!members_.contains(leader_)) leader_ = members_.empty() ? "" : members_.begin()->first;
}

// Members keep their generation until the next one begins, so they can commit before they join.
ErrorCode Membership::admit_commit(const MemberName& name, std::int32_t generation,
                                   Change& change) const {
  if (generation < 0 && state_ == GroupState::empty) return ErrorCode::none;
  if (const ErrorCode error = check(name, generation); error != ErrorCode::none) return error;
  if (state_ == GroupState::completing_rebalance) return ErrorCode::rebalance_in_progress;
  change.renewed.push_back(members_.find(name.id)->second.number);
  return ErrorCode::none;
}

void Membership::restore_protocol_type(std::string type) {
  if (protocol_type_.empty()) protocol_type_ = std::move(type);
}

ErrorCode Membership::check(const MemberName& name, std::optional<std::int32_t> generation) const {
  const auto found = members_.find(name.id);
  if (name.instance_id &&
      (found == members_.end() || found->second.instance_id != name.instance_id))
    return id_of_instance(*name.instance_id) != nullptr ? ErrorCode::fenced_instance_id
                                                        : ErrorCode::unknown_member_id;
  if (found == members_.end()) return ErrorCode::unknown_member_id;
  if (generation && *generation != generation_) return ErrorCode::illegal_generation;
  return ErrorCode::none;
}

std::optional<std::uint32_t> Membership::timeout_ms(const Member& member) const {
  if (member.is_new) return new_member_timeout_ms;
  if (member.has_joined || (member.has_synced && state_ == GroupState::completing_rebalance))
    return std::nullopt;
  return member.session_timeout_ms;
}

std::optional<std::set<std::string_view>> Membership::subscriptions() const {
  if (protocol_type_ != consumer_protocol_type) return std::nullopt;
  std::set<std::string_view> all;
  for (const auto& [id, member] : members_) {
    const std::string* chosen = member.metadata_for(protocol_);
    const auto topics =
        subscribed_topics(chosen != nullptr ? *chosen : member.protocols[0].metadata);
    if (!topics) return std::nullopt;
    all.insert(topics->begin(), topics->end());
  }
  return all;
}

RebalanceRun RebalanceRun::at(Stamp now, GroupState state, Stamp state_since) const {
  const bool has_settled = state == GroupState::empty ||
                           (state == GroupState::stable && now >= state_since.next(settle_ms));
  return has_settled ? RebalanceRun{now, 0} : *this;
}

bool Membership::is_valid() const {
  if (state_ > GroupState::stable) return false;
  if (members_.empty()) return true;
  const auto leader = members_.find(leader_);
  return leader != members_.end() &&
         std::ranges::any_of(leader->second.protocols,
                             std::bind_front(&Membership::is_common, this));
}

std::size_t Membership::memory_bytes() const {
  std::size_t bytes = protocol_type_.size() + protocol_.size();
  for (const auto& [id, member] : members_)
    bytes += member_bytes(id, member.instance_id, member) + member.assignment.size();
  for (const auto& [id, pending] : pending_)
    bytes += bytes_per_pending + id.size();
  return bytes;
}

void Membership::prepare_rebalance(Change& change) {
  if (state_ == GroupState::preparing_rebalance) return;
  run_ = rebalances(change.now);
  ++run_.count;
  enter(GroupState::preparing_rebalance, change);
  start_timer(rebalance_timeout_ms(), change);
}

void Membership::begin_initial_delay(std::uint32_t delay_ms, Change& change) {
  if (delay_ms == 0) return complete_join(change);
  const std::uint32_t timeout_ms = rebalance_timeout_ms();
  start_timer(delay_ms, change);
  timer_.initial = PhaseTimer::InitialDelay{delay_ms, timeout_ms - std::min(timeout_ms, delay_ms)};
}

void Membership::end_phase(Change& change) {
  if (state_ != GroupState::preparing_rebalance)
    return remove_members([](const Member& member) { return !member.has_synced; }, change);
  const std::optional<PhaseTimer::InitialDelay> initial = timer_.initial;
  if (!initial || !initial->has_new_member || initial->left_ms == 0) return complete_join(change);
  const std::uint32_t period_ms = std::min(initial->step_ms, initial->left_ms);
  start_timer(period_ms, change);
  timer_.initial = PhaseTimer::InitialDelay{initial->step_ms, initial->left_ms - period_ms};
}

void Membership::complete_join_if_ready(Change& change) {
  if (state_ == GroupState::preparing_rebalance && !timer_.initial && pending_.empty() &&
      std::ranges::all_of(members_, [](const auto& one) { return one.second.has_joined; }))
    complete_join(change);
}

// A static member that has not joined stays until its session times out, but it cannot lead.
void Membership::complete_join(Change& change) {
  erase_members([](const Member& member) { return !member.has_joined && !member.instance_id; });
  if (!members_.empty() && !members_.at(leader_).has_joined) {
    const auto joined =
        std::ranges::find_if(members_, [](const auto& one) { return one.second.has_joined; });
    if (joined == members_.end())
      return start_timer(std::max(rebalance_timeout_ms(), shortest_repeated_wait_ms), change);
    leader_ = joined->first;
  }
  generation_ = generation_after(generation_);
  generation_start_ = change.next_number();
  protocol_ = select_protocol();
  former_leader_.clear();
  timer_ = {};
  if (members_.empty()) return enter(GroupState::empty, change);
  enter(GroupState::completing_rebalance, change);
  start_timer(rebalance_timeout_ms(), change);
  for (auto& [id, member] : members_) {
    member.is_new = member.has_joined = member.has_synced = false;
    member.assignment = std::string();
    change.renewed.push_back(member.number);
  }
}

// Each member votes for its first choice among the protocols that all support. The leader's order
// breaks a tie.
std::string Membership::select_protocol() const {
  if (members_.empty()) return "";
  std::vector<std::pair<std::string_view, std::size_t>> votes;
  for (const MemberProtocol& protocol : members_.at(leader_).protocols)
    if (is_common(protocol)) votes.emplace_back(protocol.name, 0);
  for (const auto& [id, member] : members_)
    for (const MemberProtocol& protocol : member.protocols) {
      const auto candidate =
          std::ranges::find_if(votes, [&](const auto& one) { return one.first == protocol.name; });
      if (candidate == votes.end()) continue;
      ++candidate->second;
      break;
    }
  CHECK(!votes.empty(), "the members of a group have no protocol in common");
  return std::string(
      std::ranges::max_element(votes, {}, [](const auto& one) { return one.second; })->first);
}

std::uint32_t Membership::rebalance_timeout_ms() const {
  std::uint32_t longest = 0;
  for (const auto& [id, member] : members_)
    longest = std::max(longest, member.rebalance_timeout_ms);
  return longest;
}

void Membership::start_timer(std::uint32_t period_ms, Change& change) {
  timer_ = {change.next_number(), change.now, period_ms};
}

// The members that have waited for their assignments are answered, and their sessions go on.
void Membership::enter(GroupState state, Change& change) {
  if (state_ == GroupState::completing_rebalance)
    for (const auto& [id, member] : members_)
      if (member.has_synced) change.renewed.push_back(member.number);
  state_ = state;
  state_since_ = change.now;
}

}  // namespace warren::kafka
