#include "broker/protocols/kafka/groups/group_answers.h"

#include <algorithm>
#include <cstddef>
#include <tuple>
#include <utility>

#include "broker/protocols/kafka/groups/consumers/consumer_answers.h"

namespace warren::kafka {

namespace {

constexpr std::size_t group_page_bytes = 256u << 10;
constexpr std::size_t bytes_per_listed_item = 48;

MemberAnswer generation_of(const Membership& membership) {
  return {.generation = membership.generation(),
          .protocol_type = membership.protocol_type(),
          .protocol = membership.protocol()};
}

// If the next rebalance has begun meanwhile, the member still gets this generation. It needs that
// for its commits, and learns of the rebalance when it syncs.
MemberAnswer answer_join(const Membership& membership, const MemberQuery& query) {
  if (membership.members().at(query.member.id).has_joined) return {.is_pending = true};
  MemberAnswer answer = generation_of(membership);
  answer.leader = membership.leader();
  answer.former_leader = membership.former_leader();
  if (query.member.id != membership.leader()) return answer;
  for (const auto& [id, member] : membership.members())
    if (const std::string* metadata = member.metadata_for(membership.protocol());
        metadata != nullptr && !member.is_new)
      answer.members.push_back({{id, member.instance_id}, *metadata});
  return answer;
}

MemberAnswer answer_sync(const Membership& membership, const MemberQuery& query) {
  if (query.generation != membership.generation() ||
      membership.state() == GroupState::preparing_rebalance)
    return {ErrorCode::rebalance_in_progress};
  if (membership.state() == GroupState::completing_rebalance) return {.is_pending = true};
  MemberAnswer answer = generation_of(membership);
  answer.assignment = membership.members().at(query.member.id).assignment;
  return answer;
}

class PageBuilder {
 public:
  PageBuilder(const ListQuery& query, Stamp now, raft_group::WallOffset wall_offset)
      : query_(query), now_(now), wall_offset_(wall_offset) {}

  // Returns false if the page is full.
  bool add(const Group& group) {
    const GroupKey& key = group.record().key;
    const ListCursor from = key == query_.from.key ? query_.from : ListCursor{key};
    if (bytes_ >= group_page_bytes) {
      page_.next = from;
      return false;
    }
    page_.groups.push_back({summary(group), key.vhost_id, group.record().catalog_index});
    bytes_ += bytes_per_listed_item + key.vhost.size() + key.name.size();
    const bool lists_members = query_.detail.members && from.topic.empty();
    if (group.consumers()) add_consumers(*group.consumers(), lists_members);
    if (lists_members) add_members(group.membership());
    if (!query_.detail.offsets) return true;
    return query_.wanted ? add_wanted_offsets(group, from) : add_all_offsets(group, from);
  }
  GroupPage take() { return std::move(page_); }

 private:
  GroupDescription summary(const Group& group) const {
    const Membership& membership = group.membership();
    const RebalanceRun run =
        group.consumers() ? group.consumers()->rebalances(now_) : membership.rebalances(now_);
    return {.vhost = group.record().key.vhost,
            .name = group.record().key.name,
            .state = group.state(),
            .protocol_type = membership.protocol_type(),
            .protocol = membership.state() == GroupState::stable ? membership.protocol() : "",
            .generation = membership.generation(),
            .leader = membership.leader(),
            .member_count = static_cast<std::uint32_t>(membership.members().size()),
            .rebalancing_ms = now_ > run.since ? now_.value - run.since.value : 0,
            .rebalances = run.count};
  }

  void add_consumers(const ConsumerMembership& consumers, bool lists_members) {
    GroupDescription& description = page_.groups.back().description;
    description.protocol = assignor_name(consumers.assignor());
    description.generation = consumers.epoch();
    description.member_count = static_cast<std::uint32_t>(consumers.members().size());
    if (!page_.consumers) page_.consumers.emplace();
    ConsumerGroupDetail& detail = (*page_.consumers)[page_.groups.size() - 1];
    if (!lists_members) return;
    detail = describe_consumers(consumers, description);
    bytes_ += consumers.memory_bytes();
  }

  void add_members(const Membership& membership) {
    for (const auto& [id, member] : membership.members()) {
      MemberDescription described{id, member.instance_id, member.client_id, member.client_host};
      const std::string* metadata = member.metadata_for(membership.protocol());
      if (membership.state() == GroupState::stable && metadata != nullptr) {
        described.metadata = *metadata;
        described.assignment = member.assignment;
      }
      page_.groups.back().description.members.push_back(std::move(described));
    }
    bytes_ += membership.memory_bytes();
  }

  bool add_all_offsets(const Group& group, const ListCursor& from) {
    const OffsetTable::Topics& topics = group.offsets().topics();
    for (auto topic = topics.lower_bound(from.topic); topic != topics.end(); ++topic) {
      const auto& [name, partitions] = *topic;
      for (auto at = partitions.lower_bound(name == from.topic ? from.partition : 0);
           at != partitions.end(); ++at)
        if (!add_offset(group, name, at->first, at->second)) return false;
    }
    return true;
  }

  bool add_wanted_offsets(const Group& group, const ListCursor& from) {
    for (const auto& [topic, partitions] : *query_.wanted)
      for (const std::int32_t partition : partitions) {
        if (topic < from.topic || (topic == from.topic && partition < from.partition)) continue;
        const StoredOffset* stored = group.offsets().find(topic, partition);
        if (stored != nullptr && !add_offset(group, topic, partition, *stored)) return false;
      }
    return true;
  }

  bool add_offset(const Group& group, const std::string& topic, std::int32_t partition,
                  const StoredOffset& stored) {
    if (bytes_ >= group_page_bytes) {
      page_.next = ListCursor{group.record().key, topic, partition};
      return false;
    }
    page_.groups.back().description.offsets.push_back(
        {topic, partition, stored.stream, stored.offset, stored.leader_epoch, stored.metadata,
         wall_offset_.to_wall(stored.committed_at).value});
    bytes_ += bytes_per_listed_item + topic.size() + stored.metadata.size();
    return true;
  }

  const ListQuery& query_;
  const Stamp now_;
  const raft_group::WallOffset wall_offset_;
  GroupPage page_;
  std::size_t bytes_ = 0;
};

bool is_in_scope(const GroupKey& key, const ListQuery& query) {
  if (query.scope == ListQuery::Scope::one_group) return key == query.from.key;
  return query.scope == ListQuery::Scope::all || key.vhost == query.from.key.vhost;
}

}  // namespace

MemberAnswer answer_member(const Group* group, const MemberQuery& query) {
  if (group == nullptr) return {ErrorCode::unknown_member_id};
  const Membership& membership = group->membership();
  if (const ErrorCode error = membership.check(query.member); error != ErrorCode::none)
    return {error};
  if (query.kind == MemberQuery::Kind::join) return answer_join(membership, query);
  if (query.kind == MemberQuery::Kind::sync) return answer_sync(membership, query);
  if (query.generation != membership.generation()) return {ErrorCode::illegal_generation};
  return {membership.state() == GroupState::preparing_rebalance ? ErrorCode::rebalance_in_progress
                                                                : ErrorCode::none};
}

FetchCheck check_fetch(const Group* group, const FetchCheckQuery& query) {
  FetchCheck check;
  if (group == nullptr) return check;
  if (group->consumers() && (!query.member_id.empty() || query.member_epoch >= 0))
    check.error = group->consumers()->check_epoch({query.member_id}, query.member_epoch);
  if (query.requires_stable) check.unstable = group->pending_offsets().partitions();
  return check;
}

std::vector<OpenGroupTransaction> list_open_transactions(const GroupTable& table,
                                                         const OpenTransactionsQuery& query,
                                                         Stamp now) {
  const auto age_ms = [now](Stamp since) { return now.value - std::min(now, since).value; };
  std::vector<std::tuple<Stamp, std::uint64_t, std::int64_t>> found;
  for (const auto& [number, group] : table.by_number())
    for (const auto& [id, producer] : group.pending_offsets().producers())
      if (producer.is_open && age_ms(producer.since) >= query.min_age_ms)
        found.emplace_back(producer.since, number, id);
  std::ranges::sort(found);
  found.resize(std::min(found.size(), OpenTransactionsQuery::most_listed));
  std::vector<OpenGroupTransaction> listed;
  for (const auto& [since, number, id] : found) {
    const Group& group = table.by_number().at(number);
    const PendingOffsets::Producer& producer = group.pending_offsets().producers().at(id);
    listed.push_back({group.record().key,
                      {id, producer.epoch, producer.number},
                      producer.coordinator,
                      age_ms(since)});
  }
  return listed;
}

GroupPage list_page(const GroupTable& table, const ListQuery& query, Stamp now,
                    raft_group::WallOffset wall_offset) {
  PageBuilder builder(query, now, wall_offset);
  auto at = table.by_key().lower_bound(query.from.key);
  while (at != table.by_key().end() && is_in_scope(at->first, query) && builder.add(*at->second))
    ++at;
  return builder.take();
}

}  // namespace warren::kafka
