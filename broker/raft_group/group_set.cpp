#include "broker/raft_group/group_set.h"

#include <algorithm>
#include <utility>

#include "broker/base/check.h"

namespace warren::raft_group {

GroupSet::GroupSet(GroupConfig config, GroupStore& store, raft::Transport& transport, Owner owner)
    : transport_(transport),
      driver_(store.log(), *this, *this),
      context_{std::move(config),
               store,
               driver_,
               std::move(owner.make_replica),
               std::move(owner.send),
               std::move(owner.unheard_nodes),
               std::bind_front(&GroupSet::confirm_lead, this),
               standstills_},
      on_status_(std::move(owner.on_status)),
      on_removed_(std::move(owner.on_removed)) {}

raft::Config GroupSet::raft_config(GroupId group) const {
  raft::Config config = context_.config.raft;
  config.seed = config.seed * 0x9e3779b97f4a7c15ULL + group.value + 1;
  // Only the catalog group announces each commit, because every node answers declares from the
  // catalog that it has applied. A message per commit would be a quarter of the total cost at a
  // thousand publishes a second, so followers of queue groups get it only while they have readers.
  config.tells_commits = group == catalog_group_id;
  return config;
}

Group& GroupSet::make(GroupId id, bool abstains, BootTime now) {
  CHECK(!groups_.contains(id), "group {}", id);
  return *groups_.emplace(id, std::make_unique<Group>(id, context_, abstains, now)).first->second;
}

Result<void> GroupSet::add(const raft::StoredGroup& stored, BootTime now) {
  const GroupId id(stored.group.value);
  auto loaded = make(id, stored.abstain, now).load(stored, now);
  if (loaded)
    driver_.add_group(raft_config(id), stored);
  else
    groups_.erase(id);
  return loaded;
}

void GroupSet::create(GroupId id, raft::MemberId self, const raft::Configuration& initial_members,
                      BootTime now, raft::Beginning beginning) {
  make(id, beginning.abstain, now);
  context_.store.create(raft_id(id), self, beginning.abstain);
  driver_.create_group(raft_config(id), raft_id(id), self, initial_members, beginning);
}

bool GroupSet::remove(GroupId id) {
  if (find(id)->has_snapshot_under_way() || sending_.contains(raft_id(id))) return false;
  if (!driver_.may_discard_log(raft_id(id))) return false;
  find(id)->stop_leading();
  driver_.remove_group(raft_id(id));
  context_.store.remove(raft_id(id));
  groups_.erase(id);
  on_removed_(id);
  return true;
}

Group* GroupSet::find(GroupId group) const {
  const auto at = groups_.find(group);
  return at == groups_.end() ? nullptr : at->second.get();
}

Group* GroupSet::find_as(GroupId id, raft::MemberId member, BootTime now) {
  Group* group = find(id);
  const raft::MemberId self = driver_.self(raft_id(id));
  if (group == nullptr || self == member) return group;
  const bool newer =
      self.node == member.node && self.disk == member.disk && self.assigned < member.assigned;
  if (!newer) return nullptr;
  // A store that lost writes may already have held the newer member and its votes, so keep
  // abstaining.
  const bool abstains = driver_.status(raft_id(id)).abstaining;
  if (!remove(id)) return nullptr;
  create(id, member, {}, now, {.abstain = abstains});
  return find(id);
}

void GroupSet::receive(std::vector<raft::Message> messages, BootTime now) {
  for (const raft::Message& message : messages)
    if (Group* group = find_as(GroupId(message.group.value), message.to, now)) {
      group->read_time(message, now);
      group->read_lease(message, now);
      group->read_progress(message, now);
      if (group->needs_repair(message)) repair(message, now);
    }
  driver_.receive(std::move(messages));
}

void GroupSet::repair(const raft::Message& request, BootTime now) {
  constexpr Milliseconds between_repairs{1000};
  BootTime& next = next_repair_[{request.group, request.from.node}];
  if (now < next || sending_.contains(request.group)) return;
  next = now + between_repairs;
  send_snapshot(request.group, request.term, request.from);
}

void GroupSet::on_message(GroupId id, session::ToHost message, BootTime now) {
  if (Group* group = find(id)) return group->on_message(std::move(message), now);
  context_.send(id, {message.session, message.epoch, session::NotLeader{}});
}

void GroupSet::on_lost(NodeId node, BootTime now) {
  for (auto& [id, group] : groups_)
    if (group->replica().leads()) group->replica().on_lost(node, now);
}

void GroupSet::tick(std::int64_t ticks, BootTime now) {
  constexpr Milliseconds tick_period{10};  // the unit of raft::Config
  const auto read_ticks = static_cast<std::uint32_t>(
      std::min<std::int64_t>(context_.store.read_age() / tick_period, UINT32_MAX));
  for (; ticks > 0; --ticks)
    driver_.tick(read_ticks);
  for (auto& [id, group] : groups_)
    group->tick(now);
}

void GroupSet::confirm_lead(GroupId group, std::function<void(bool)> done) {
  if (driver_.read_index(raft_id(group), ++last_confirming_) != raft::ReadOutcome::accepted)
    return done(false);
  confirming_.emplace(last_confirming_, std::move(done));
}

bool GroupSet::abstain(bool even_after_voting) {
  bool in_time = true;
  for (const raft::GroupId id : driver_.groups()) {
    in_time &= driver_.abstain(id, even_after_voting);
    if (driver_.status(id).abstaining) context_.store.set_abstain(id);
  }
  return in_time;
}

void GroupSet::set_standstills(Standstills standstills) {
  if (standstills.all().size() > standstills_.all().size()) standstills_ = std::move(standstills);
}

bool GroupSet::turn(Now now) {
  now_ = now.without(standstills_);
  bool more = driver_.turn();
  for (auto& [id, group] : groups_)
    more |= group->act(now_);
  return more || !driver_.idle();
}

BootTime GroupSet::next_deadline() const {
  BootTime first = never;
  for (const auto& [id, group] : groups_)
    first = std::min(first, group->next_deadline());
  return first;
}

void GroupSet::apply(raft::GroupId id, std::span<const raft::Entry> entries) {
  find(GroupId(id.value))->apply(entries, now_.boot);
}

void GroupSet::on_status(raft::GroupId id, const raft::Status& status) {
  find(GroupId(id.value))->on_status(status, now_);
  on_status_(GroupId(id.value), status);
}

void GroupSet::on_read_ready(raft::GroupId, std::uint64_t context, bool ok) {
  if (auto asked = confirming_.extract(context)) asked.mapped()(ok);
}

void GroupSet::send(std::uint32_t node, std::vector<raft::Message> urgent,
                    std::vector<raft::Message> bulk) {
  std::optional<std::vector<raft::UnheardNode>> unheard;
  for (raft::Message& message : urgent) {
    const Group* group = find(GroupId(message.group.value));
    if (group == nullptr) continue;
    group->write_time(message, now_);
    group->write_lease(message, now_.boot);
    group->write_progress(message);
    if (message.kind != raft::MessageKind::heartbeat_reply) continue;
    if (!unheard) unheard = context_.unheard_nodes();
    message.unheard = *unheard;
  }
  for (raft::Message& message : bulk)
    if (message.kind == raft::MessageKind::append_reply)
      if (const Group* group = find(GroupId(message.group.value))) group->write_progress(message);
  transport_.send(node, std::move(urgent), std::move(bulk));
}

void GroupSet::send_snapshot(raft::GroupId group, raft::Term term, raft::MemberId to) {
  sending_.insert(group);
  transport_.send_snapshot(group, term, to);
}

void GroupSet::on_snapshot_sent(raft::GroupId group, raft::MemberId to, raft::Index index,
                                bool ok) {
  sending_.extract(group);
  if (Group* found = find(GroupId(group.value)))
    found->snapshots().kept_log().end_transfer(to, ok ? std::optional(index) : std::nullopt);
  driver_.on_snapshot_sent(group, to, index, ok);
}

std::vector<GroupListing> GroupSet::listing() const {
  std::vector<GroupListing> list;
  for (raft::GroupId id : driver_.groups())
    list.push_back(
        {GroupId(id.value), driver_.status(id), context_.store.first(id), driver_.progress(id)});
  return list;
}

std::optional<raft::Status> GroupSet::status(GroupId id) const {
  if (!groups_.contains(id)) return std::nullopt;
  return driver_.status(raft_id(id));
}

bool GroupSet::leads(GroupId id) const {
  const Group* group = find(id);
  return group != nullptr && group->replica().leads();
}

}  // namespace warren::raft_group
