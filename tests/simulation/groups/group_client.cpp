// An assignment is the leader's number, and a byte for each topic.
#include "tests/simulation/groups/group_client.h"

#include <fmt/format.h>

#include <utility>

namespace warren::simulation {

namespace {

constexpr Milliseconds commit_patience{250}, rebalance_patience{4'000};
constexpr std::uint32_t member_session_ms = 1'500, member_rebalance_ms = 2'000;

}  // namespace

GroupClient::GroupClient(Cluster& cluster, GroupChecker& checker, std::string group, Kind kind,
                         std::size_t number)
    : cluster_(cluster),
      world_(cluster.world),
      checker_(checker),
      group_(std::move(group)),
      kind_(kind),
      number_(number) {
  if (kind == Kind::static_member) identity_.name.instance_id = fmt::format("instance{}", number);
  if (kind == Kind::simple_consumer) owned_ = {0, 1, 2};
}

std::optional<std::int32_t> GroupClient::stable_generation() const {
  return phase_ == Phase::stable ? std::optional(identity_.generation) : std::nullopt;
}

void GroupClient::disconnect() {
  if (const auto connection = std::exchange(connection_, {}).lock())
    connection->coordinator.reset();
  if (committing_) abandoned_ = std::exchange(committing_, NodeId());
  gives_up_at_.reset();
}

void GroupClient::connect(Process& process) {
  disconnect();
  const std::uint64_t key = world_.draw(0, 1);
  const auto connection = std::make_shared<Connection>();
  connection->node = process.node();
  connection->coordinator.emplace(
      kafka::CoordinatorPorts{process.reactor(key), process.groups(key), process.definitions(key)});
  connection->coordinator->channel().on_stale_command = [closed = &connection->must_close] {
    *closed = true;
  };
  connection_ = connection;
  process.keep(connection);
}

void GroupClient::step(Process& process) {
  auto connection = connection_.lock();
  if (!connection || connection->must_close || (gives_up_at_ && *gives_up_at_ <= world_.now()) ||
      (misbehaves_ && world_.chance(20))) {
    connect(process);
    connection = connection_.lock();
  }
  if (gives_up_at_ || (misbehaves_ && world_.now() < paused_until_)) return;
  gives_up_at_ = world_.now() + (misbehaves_ && (phase_ >= Phase::assigned || !owned_.empty())
                                     ? commit_patience
                                     : rebalance_patience);
  kafka::Coordinator& coordinator = *connection->coordinator;
  send_next(coordinator, kafka::group_key(coordinator.channel().catalog(), "/", group_));
}

void GroupClient::send_next(kafka::Coordinator& coordinator, const kafka::GroupKey& key) {
  const bool is_member = kind_ != Kind::simple_consumer;
  if (is_member && phase_ == Phase::joining) return join(coordinator, key);
  if (is_member && phase_ == Phase::syncing) return sync(coordinator, key);
  if (is_member && misbehaves_ && world_.chance(25)) return misbehave(coordinator, key);
  if (superseded_ && world_.chance(100)) return commit(coordinator, key, true);
  if (is_member && (owned_.empty() || world_.chance(400)))
    return coordinator.heartbeat(key, identity_.name, identity_.generation,
                                 [this](kafka::ErrorCode error) {
                                   if (on_response(error)) phase_ = Phase::stable;
                                 });
  if (world_.chance(600)) return commit(coordinator, key, false);
  coordinator.fetch_offsets(
      key, std::nullopt, [this, before = checker_.confirmed()](kafka::Coordinator::Listed listed) {
        if (!on_response(listed ? kafka::ErrorCode::none : listed.error())) return;
        listed->resize(1);
        checker_.on_fetched(before, listed->front().offsets);
      });
}

// It pauses beyond its session timeout, or starts again without an id. A dynamic member first
// leaves.
void GroupClient::misbehave(kafka::Coordinator& coordinator, const kafka::GroupKey& key) {
  gives_up_at_.reset();
  if (world_.chance(300)) {
    paused_until_ = world_.now() + Milliseconds(member_session_ms + 500);
    return;
  }
  if (kind_ == Kind::dynamic_member)
    coordinator.change({key, kafka::group_action::Leave{identity_.name}}, [](kafka::ErrorCode) {});
  identity_.name.id.clear();
  owned_.clear();
  phase_ = Phase::joining;
}

void GroupClient::join(kafka::Coordinator& coordinator, const kafka::GroupKey& key) {
  kafka::group_action::Join join{.member = identity_.name,
                                 .is_new = identity_.name.id.empty(),
                                 .confirms_id = number_ % 2 == 0,
                                 .session_timeout_ms = member_session_ms,
                                 .rebalance_timeout_ms = member_rebalance_ms,
                                 .initial_delay_ms = 100,
                                 .protocol_type = "simulated",
                                 .protocols = {{"range", ""}}};
  if (join.is_new) join.member.id = fmt::format("{}-{}", number_, checker_.next_number());
  auto done = [this, id = join.member.id](const kafka::MemberAnswer& answer, bool keeps) {
    if (keeps && answer.error == kafka::ErrorCode::none)
      ++world_.tally["static member replaced without a rebalance"];
    on_joined(id, answer);
  };
  coordinator.join(key, std::move(join), 0, std::move(done));
}

void GroupClient::on_joined(const std::string& id, const kafka::MemberAnswer& answer) {
  if (answer.error == kafka::ErrorCode::member_id_required) identity_.name.id = id;
  if (!on_response(answer.error)) return;
  identity_.name.id = id;
  identity_.generation = answer.generation;
  if (last_joined_ &&
      (last_joined_->generation != answer.generation || last_joined_->name.id != id))
    superseded_ = last_joined_;
  last_joined_ = identity_;
  members_.clear();
  for (const kafka::JoinedMember& member : answer.members)
    members_.push_back(member.name.id);
  phase_ = Phase::syncing;
}

void GroupClient::sync(kafka::Coordinator& coordinator, const kafka::GroupKey& key) {
  kafka::group_action::Sync sync{identity_.name, identity_.generation};
  ByteWriter number;
  number.zigzag(checker_.next_number());
  for (const std::string& member : members_)
    sync.assignments.push_back({member, number.str()});
  for (std::size_t topic = 0; topic < GroupChecker::topics && !members_.empty(); ++topic)
    sync.assignments[world_.draw(0, members_.size() - 1)].bytes.push_back(static_cast<char>(topic));
  coordinator.sync(key, std::move(sync), std::bind_front(&GroupClient::on_synced, this));
}

void GroupClient::on_synced(const kafka::MemberAnswer& answer) {
  if (!on_response(answer.error)) return;
  ByteReader in(answer.assignment);
  const std::int64_t number = in.zigzag();
  owned_.assign(in.rest().begin(), in.rest().end());
  checker_.on_assigned(identity_.generation, number, number_, owned_);
  ++world_.tally["group member assigned"];
  phase_ = Phase::assigned;
}

void GroupClient::commit(kafka::Coordinator& coordinator, const kafka::GroupKey& key,
                         bool is_superseded) {
  const Identity& as = is_superseded ? *superseded_ : identity_;
  const std::vector<std::size_t> topics = is_superseded ? std::vector<std::size_t>{0} : owned_;
  const std::int64_t offset = checker_.next_number();
  kafka::group_action::Commit commit{{}, as.name, as.generation};
  for (const std::size_t topic : topics) {
    const std::string name = GroupChecker::topic_name(topic);
    commit.topics.push_back(
        {name, {{0, kafka::stream_of(coordinator.channel().catalog(), "/", name, 0), offset}}});
  }
  committing_ = connection_.lock()->node;
  coordinator.change({key, std::move(commit)}, [=, this](kafka::ErrorCode error) {
    const NodeId node = std::exchange(committing_, NodeId());
    if (is_superseded) {
      gives_up_at_.reset();
      if (error == kafka::ErrorCode::none) world_.violation("a superseded member has committed");
      if (error != kafka::ErrorCode::coordinator_not_available)
        ++world_.tally["commit of a superseded member"];
    } else if (on_response(error)) {
      checker_.on_committed(topics, offset);
      const NodeId earlier = std::exchange(abandoned_, NodeId());
      if (earlier && earlier != node && cluster_.up(earlier) && !world_.connected(earlier, node))
        ++world_.tally["commit overtaken while its node was cut off"];
    }
  });
}

bool GroupClient::on_response(kafka::ErrorCode error) {
  using enum kafka::ErrorCode;
  gives_up_at_.reset();
  if (error == none || error == coordinator_not_available) return error == none;
  // No instance runs twice, so only a delayed join of its own could fence a static member.
  if (kind_ == Kind::simple_consumer ||
      (error != unknown_member_id && error != illegal_generation &&
       error != rebalance_in_progress && error != member_id_required))
    world_.violation(fmt::format("a group's client got error {}", std::to_underlying(error)));
  if (error == unknown_member_id) {
    ++world_.tally["group member timed out"];
    identity_.name.id.clear();
  }
  owned_.clear();
  phase_ = Phase::joining;
  return false;
}

}  // namespace warren::simulation
