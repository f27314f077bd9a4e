#include "broker/protocols/kafka/groups/consumers/consumer_membership.h"

#include <algorithm>
#include <limits>
#include <utility>

#include "broker/protocols/kafka/groups/group_limits.h"

namespace warren::kafka {

namespace {

constexpr std::size_t bytes_per_consumer = 448, bytes_per_subscription = 192;
constexpr std::size_t bytes_per_subscribed_name = 32, bytes_per_subscribed_topic = 64;
// It leaves an epoch for the removal of each member.
constexpr std::int32_t last_consumer_epoch =
    std::numeric_limits<std::int32_t>::max() - static_cast<std::int32_t>(group_limits::members);

std::size_t optional_bytes(const std::optional<std::string>& text) {
  return text ? text->size() : 0;
}

// `member` is a ConsumerMember or a Heartbeat.
std::size_t consumer_bytes(std::string_view id, const std::optional<std::string>& instance_id,
                           const auto& member) {
  return bytes_per_consumer + id.size() + optional_bytes(instance_id) +
         optional_bytes(member.rack) + member.client_id.size() + member.client_host.size();
}

std::size_t subscription_bytes(const Subscription& subscription) {
  std::size_t bytes =
      bytes_per_subscription + subscription.pattern.size() + subscription.reader.size();
  for (const std::string& name : subscription.names)
    bytes += bytes_per_subscribed_name + name.size();
  for (const SubscribedTopic& topic : subscription.topics)
    bytes += bytes_per_subscribed_topic + topic.name.size();
  return bytes;
}

// The sender may have learned the rest of the subscription from a leader that was replaced.
bool resolves_subscription(const group_action::Heartbeat& heartbeat, const Subscription& stored) {
  const Subscription& next = heartbeat.resolved ? *heartbeat.resolved : stored;
  return next.names == (heartbeat.names ? *heartbeat.names : stored.names) &&
         next.pattern == (heartbeat.pattern ? *heartbeat.pattern : stored.pattern);
}

}  // namespace

GroupOutcome ConsumerMembership::heartbeat(const Heartbeat& heartbeat, Change& change) {
  if (epoch_ >= last_consumer_epoch) {
    *this = ConsumerMembership();
    state_since_ = change.now;
  }
  if (const auto known = members_.find(heartbeat.member.id);
      known != members_.end() && known->second.last_write.writer != change.writer) {
    if (heartbeat.follows_response) return {Heartbeat::has_moved};
    if (heartbeat.epoch < 0 && known->second.has_rejoined)
      if (const auto refusal = refuse_if_delayed(known->second, heartbeat, change)) return *refusal;
  }
  if (heartbeat.epoch == Heartbeat::joins) return join(heartbeat, change);
  if (heartbeat.epoch == Heartbeat::leaves) return {leave(heartbeat.member, change)};
  if (heartbeat.epoch == Heartbeat::leaves_temporarily)
    return {leave_temporarily(heartbeat.member, change)};
  if (const ErrorCode error = check(heartbeat); error != ErrorCode::none) return {error};
  ConsumerMember& member = members_.at(heartbeat.member.id);
  if (const auto refusal = refuse_if_delayed(member, heartbeat, change)) return *refusal;
  if (!resolves_subscription(heartbeat, subscriptions_.at(member.subscription)))
    return {ErrorCode::coordinator_not_available};
  if (!has_room(heartbeat, change)) return {ErrorCode::group_max_size_reached};
  member.reported_epoch = heartbeat.epoch;
  update(member, heartbeat, change);
  return {ErrorCode::none, static_cast<std::uint64_t>(member.epoch)};
}

// A request may also be delayed on its way to a node, which then takes its client to be waiting.
// One that could undo a newer one therefore counts only if the client repeats it on that
// connection.
std::optional<GroupOutcome> ConsumerMembership::refuse_if_delayed(ConsumerMember& member,
                                                                  const Heartbeat& heartbeat,
                                                                  Change& change) {
  if (member.last_write.writer == change.writer) return std::nullopt;
  if (!change.may_replace(member.last_write)) return GroupOutcome{write_conflict};
  const bool may_undo =
      heartbeat.epoch != member.epoch || heartbeat.resolved ||
      (heartbeat.owned && partitions_.compare(member.number, *heartbeat.owned).lacks_own);
  if (!may_undo || member.phase == Phase::away) return std::nullopt;
  member.last_write = change.write();
  return GroupOutcome{Heartbeat::must_be_repeated};
}

// A member that joins again, or succeeds a static member, has no partitions but keeps the target.
GroupOutcome ConsumerMembership::join(const Heartbeat& heartbeat, Change& change) {
  const auto& [id, instance_id] = heartbeat.member;
  const auto same = members_.find(id);
  if (same != members_.end() && same->second.instance_id != instance_id)
    return {ErrorCode::fenced_instance_id};
  const Members::const_iterator old = instance_id ? find_instance(instance_id) : same;
  if (old != members_.end()) {
    if (old != same && old->second.phase != Phase::away) return {ErrorCode::unreleased_instance_id};
    if (const auto refusal = refuse_if_delayed(members_.at(old->first), heartbeat, change))
      return *refusal;
  } else if (members_.size() >= group_limits::members) {
    return {ErrorCode::group_max_size_reached};
  }
  if (!has_room(heartbeat, change)) return {ErrorCode::group_max_size_reached};
  if (number_ == 0) number_ = change.next_number();
  ConsumerMember member{.instance_id = instance_id};
  if (old == members_.end()) {
    member.number = change.next_number();
    member.epoch = epoch_ + 1;
  } else {
    const bool has_same_id = old == same;
    member = std::move(members_.extract(old).mapped());
    member.has_rejoined = has_same_id;
    release_all(member);
  }
  member.session_timer = change.next_number();
  member.client_id = heartbeat.client_id;
  member.client_host = heartbeat.client_host;
  member.rack = heartbeat.rack;
  ConsumerMember& stored = members_[id] = std::move(member);
  update(stored, heartbeat, change);
  stored.reported_epoch = stored.epoch;
  return {ErrorCode::none, static_cast<std::uint64_t>(stored.epoch)};
}

bool ConsumerMembership::has_room(const Heartbeat& heartbeat, const Change& change) const {
  std::size_t added = 0, freed = 0;
  if (heartbeat.epoch == Heartbeat::joins) {
    const auto& [id, instance_id] = heartbeat.member;
    added += consumer_bytes(id, instance_id, heartbeat);
    const auto old = instance_id ? find_instance(instance_id) : members_.find(id);
    if (old != members_.end()) freed += consumer_bytes(old->first, instance_id, old->second);
  }
  if (heartbeat.resolved) {
    const auto shared = find_shared(*heartbeat.resolved);
    if (shared == subscriptions_.end() || heartbeat.resolved->updates(shared->second)) {
      const PartitionOwners::Size growth = partitions_.growth(heartbeat.resolved->topics);
      if (partitions_.size().partitions + growth.partitions > group_limits::partitions)
        return false;
      added += growth.bytes + subscription_bytes(*heartbeat.resolved);
      if (shared != subscriptions_.end()) freed += subscription_bytes(shared->second);
    }
  }
  return added <= freed || (added - freed <= change.room_bytes &&
                            memory_bytes() + added - freed <= group_limits::membership_bytes);
}

void ConsumerMembership::update(ConsumerMember& member, const Heartbeat& heartbeat,
                                Change& change) {
  member.last_write = change.write();
  member.session_timeout_ms = heartbeat.session_timeout_ms;
  member.rebalance_timeout_ms =
      heartbeat.rebalance_timeout_ms.value_or(member.rebalance_timeout_ms);
  change.renewed.push_back(member.session_timer);
  bool needs_target = heartbeat.resolved && subscribe(member, *heartbeat.resolved, change);
  if (heartbeat.assignor || heartbeat.epoch == Heartbeat::joins)
    needs_target |= std::exchange(member.assignor, heartbeat.assignor) != heartbeat.assignor;
  if (needs_target) ++epoch_;
  reconcile(member, heartbeat.owned, change);
  update_state(change.now);
}

bool ConsumerMembership::subscribe(ConsumerMember& member, const Subscription& subscription,
                                   Change& change) {
  const auto shared = find_shared(subscription);
  const bool is_new = shared == subscriptions_.end();
  const std::uint64_t number = is_new ? change.next_number() : shared->first;
  const bool has_new_topics = is_new || subscription.updates(shared->second);
  if (has_new_topics) {
    subscriptions_[number] = subscription;
    partitions_.add(subscription.topics);
  }
  if (member.subscription == number) return has_new_topics;
  if (std::exchange(member.subscription, number) != 0) erase_unused_subscriptions();
  member.subscribed_epoch = epoch_ + 1;
  return true;
}

// A member keeps its epoch until it has released what the new target takes from it.
void ConsumerMembership::reconcile(ConsumerMember& member, const std::optional<PartitionSet>& owned,
                                   Change& change) {
  const auto reports_release = [&] {
    return owned && !partitions_.compare(member.number, *owned).has_revoked;
  };
  if (member.rebalance_timer != 0) {
    if (owned) member.phase = reports_release() ? Phase::released : Phase::revoking;
    if (member.phase == Phase::revoking) return;
    partitions_.release_revoked(member.number);
    member.rebalance_timer = 0;
  }
  if (target_epoch_ < member.subscribed_epoch) {
    member.phase = Phase::waiting;
  } else if (const auto granted_in = partitions_.revoke(member.number)) {
    const bool has_missed_them = *granted_in > member.reported_epoch;
    member.phase = has_missed_them || reports_release() ? Phase::released : Phase::revoking;
    member.rebalance_timer = change.next_number();
  } else {
    member.epoch = target_epoch_;
    member.phase = partitions_.grant(member.number, member.epoch) ? Phase::stable : Phase::waiting;
  }
}

bool ConsumerMembership::is_changed_by(const Heartbeat& heartbeat) const {
  const ConsumerMember& member = members_.at(heartbeat.member.id);
  if ((heartbeat.assignor && heartbeat.assignor != member.assignor) ||
      (heartbeat.rebalance_timeout_ms &&
       heartbeat.rebalance_timeout_ms != member.rebalance_timeout_ms) ||
      member.phase == Phase::released)
    return true;
  if (member.phase == Phase::revoking)
    return heartbeat.owned && !partitions_.compare(member.number, *heartbeat.owned).has_revoked;
  if (target_epoch_ < member.subscribed_epoch) return false;
  return member.epoch != target_epoch_ ||
         (member.phase == Phase::waiting && !partitions_.must_wait(member.number));
}

// A target is used even if the group has changed since, or constant changes would prevent any.
void ConsumerMembership::assign(const group_action::Assign& assign, Change& change) {
  if (assign.membership != number_ || assign.epoch <= target_epoch_ || assign.epoch > epoch_)
    return;
  std::set<catalog::TopicId> subscribed;
  for (const auto& [number, subscription] : subscriptions_)
    for (const SubscribedTopic& topic : subscription.topics)
      subscribed.insert(topic.id);
  partitions_.set_targets(assign.targets, subscribed);
  target_epoch_ = assign.epoch;
  update_state(change.now);
}

ErrorCode ConsumerMembership::leave(const MemberName& name, Change& change) {
  if (const ErrorCode error = check_name(name); !name.id.empty() && error != ErrorCode::none)
    return error;
  const Members::const_iterator found =
      name.id.empty() ? find_instance(name.instance_id) : members_.find(name.id);
  if (found == members_.end()) return ErrorCode::unknown_member_id;
  if (!change.may_replace(found->second.last_write)) return write_conflict;
  remove_members([number = found->second.number](const auto& one) { return one.number == number; },
                 change);
  return ErrorCode::none;
}

ErrorCode ConsumerMembership::leave_temporarily(const MemberName& name, Change& change) {
  if (const ErrorCode error = check_name(name); error != ErrorCode::none) return error;
  ConsumerMember& member = members_.at(name.id);
  if (!member.instance_id) return leave(name, change);
  if (!change.may_replace(member.last_write)) return write_conflict;
  release_all(member);
  member.phase = Phase::away;
  member.last_write = change.write();
  change.renewed.push_back(member.session_timer);
  update_state(change.now);
  return ErrorCode::none;
}

void ConsumerMembership::release_all(ConsumerMember& member) {
  partitions_.release_all({member.number});
  member.rebalance_timer = 0;
}

void ConsumerMembership::time_out(const group_action::TimeOut& timeouts, Change& change) {
  std::set<std::uint64_t> timers(timeouts.members.begin(), timeouts.members.end());
  timers.erase(0);
  remove_members(
      [&](const ConsumerMember& one) {
        return timers.contains(one.session_timer) || timers.contains(one.rebalance_timer);
      },
      change);
}

void ConsumerMembership::remove_all(Change& change) {
  remove_members([](const ConsumerMember&) { return true; }, change);
}

void ConsumerMembership::remove_members(const std::function<bool(const ConsumerMember&)>& matches,
                                        Change& change) {
  std::set<std::uint64_t> removed;
  for (const auto& [id, member] : members_)
    if (matches(member)) removed.insert(member.number);
  if (removed.empty()) return;
  std::erase_if(members_, [&](const auto& one) { return removed.contains(one.second.number); });
  partitions_.release_all(removed);
  erase_unused_subscriptions();
  ++epoch_;
  if (members_.empty()) {
    partitions_ = PartitionOwners();
    target_epoch_ = epoch_;
  }
  update_state(change.now);
}

void ConsumerMembership::erase_unused_subscriptions() {
  std::set<std::uint64_t> used;
  for (const auto& [id, member] : members_)
    used.insert(member.subscription);
  std::erase_if(subscriptions_, [&](const auto& one) { return !used.contains(one.first); });
}

void ConsumerMembership::update_state(Stamp now) {
  const auto is_reconciled = [this](const auto& one) {
    return one.second.phase == Phase::away ||
           (one.second.phase == Phase::stable && one.second.epoch == target_epoch_);
  };
  const GroupState state = members_.empty()                               ? GroupState::empty
                           : target_epoch_ < epoch_                       ? GroupState::assigning
                           : std::ranges::all_of(members_, is_reconciled) ? GroupState::stable
                                                                          : GroupState::reconciling;
  if (state == state_) return;
  run_ = rebalances(now);
  if (state == GroupState::assigning) ++run_.count;
  state_ = state;
  state_since_ = now;
}

ErrorCode ConsumerMembership::check_name(const MemberName& name) const {
  const auto found = members_.find(name.id);
  if (found != members_.end() &&
      (!name.instance_id || found->second.instance_id == name.instance_id))
    return ErrorCode::none;
  return find_instance(name.instance_id) != members_.end() ? ErrorCode::fenced_instance_id
                                                           : ErrorCode::unknown_member_id;
}

ErrorCode ConsumerMembership::check(const Heartbeat& heartbeat) const {
  const ErrorCode error = check_epoch(heartbeat.member, heartbeat.epoch);
  if (error != ErrorCode::stale_member_epoch) return error;
  const ConsumerMember& member = members_.at(heartbeat.member.id);
  const bool has_lost_response =
      member.phase != Phase::away && member.reported_epoch <= heartbeat.epoch &&
      heartbeat.epoch < member.epoch &&
      !(heartbeat.owned && partitions_.compare(member.number, *heartbeat.owned).has_foreign);
  return has_lost_response ? ErrorCode::none : ErrorCode::fenced_member_epoch;
}

ErrorCode ConsumerMembership::check_epoch(const MemberName& name, std::int32_t epoch) const {
  if (const ErrorCode error = check_name(name); error != ErrorCode::none) return error;
  const ConsumerMember& member = members_.at(name.id);
  return member.phase != Phase::away && member.epoch == epoch ? ErrorCode::none
                                                              : ErrorCode::stale_member_epoch;
}

// A commit may cross the heartbeat that raises the epoch. It counts if the member has owned its
// partitions ever since.
ErrorCode ConsumerMembership::admit_commit(const group_action::Commit& commit) const {
  if (commit.generation < 0 && members_.empty()) return ErrorCode::none;
  const ErrorCode error = check_epoch(commit.member, commit.generation);
  if (error != ErrorCode::stale_member_epoch) return error;
  const ConsumerMember& member = members_.at(commit.member.id);
  if (commit.generation > member.epoch) return error;
  for (const TopicOffsets& topic : commit.topics)
    for (const PartitionOffset& offset : topic.partitions) {
      const auto* owned =
          partitions_.find_owned(topic.topic, static_cast<std::size_t>(offset.partition));
      if (owned == nullptr || owned->owner != member.number ||
          owned->since_epoch > commit.generation)
        return error;
    }
  return ErrorCode::none;
}

ConsumerMembership::Members::const_iterator ConsumerMembership::find_instance(
    const std::optional<std::string>& instance_id) const {
  if (!instance_id) return members_.end();
  return std::ranges::find_if(
      members_, [&](const auto& one) { return one.second.instance_id == instance_id; });
}

ConsumerMembership::Subscriptions::const_iterator ConsumerMembership::find_shared(
    const Subscription& subscription) const {
  return std::ranges::find_if(
      subscriptions_, [&](const auto& one) { return one.second.is_shared_with(subscription); });
}

std::set<std::string_view> ConsumerMembership::subscribed_names() const {
  std::set<std::string_view> names;
  for (const auto& [number, subscription] : subscriptions_) {
    names.insert(subscription.names.begin(), subscription.names.end());
    for (const SubscribedTopic& topic : subscription.topics)
      names.insert(topic.name);
  }
  return names;
}

Assignor ConsumerMembership::assignor() const {
  const auto votes = [this](Assignor wanted) {
    return std::ranges::count_if(
        members_, [wanted](const auto& one) { return one.second.assignor == wanted; });
  };
  return votes(Assignor::range) > votes(Assignor::uniform) ? Assignor::range : Assignor::uniform;
}

bool ConsumerMembership::is_valid() const {
  return std::ranges::all_of(members_,
                             [this](const auto& one) {
                               return subscriptions_.contains(one.second.subscription);
                             }) &&
         std::ranges::all_of(subscriptions_, [this](const auto& one) {
           return partitions_.growth(one.second.topics).bytes == 0;
         });
}

std::size_t ConsumerMembership::memory_bytes() const {
  std::size_t bytes = partitions_.size().bytes;
  for (const auto& [id, member] : members_)
    bytes += consumer_bytes(id, member.instance_id, member);
  for (const auto& [number, subscription] : subscriptions_)
    bytes += subscription_bytes(subscription);
  return bytes;
}

}  // namespace warren::kafka
