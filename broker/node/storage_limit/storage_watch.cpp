#include "broker/node/storage_limit/storage_watch.h"

#include <algorithm>
#include <optional>
#include <utility>
#include <vector>

#include "broker/runtime/log.h"

namespace warren {

namespace {

// The pause between two rounds: if nothing waits, while a vhost is full, and if publishes wait.
constexpr Milliseconds calm_round_interval{1000}, full_round_interval{250}, least_round_interval{2};
// With many queues the pauses are longer, so that measuring takes a small share of a core.
constexpr std::uint64_t queues_per_ms_of_pause = 500, periodic_pause_factor = 10;
// A node that hangs is found to be silent at about this time, and is then not asked any more.
constexpr Milliseconds stored_bytes_timeout{1000};
constexpr std::chrono::minutes full_log_interval{1};

std::vector<GroupId> groups_with_messages(const catalog::Snapshot& catalog) {
  std::vector<GroupId> groups;
  catalog.for_each_group([&](const catalog::GroupInfo& group) {
    if (group.id != catalog_group_id) groups.push_back(group.id);
  });
  catalog.for_each_node([&](const catalog::NodeInfo& node) {
    if (!node.away()) groups.push_back(local_group_of(node.id));
  });
  return groups;
}

Milliseconds pause_for_queues(const StorageRound& round) {
  std::uint64_t queues = 0;
  for (const proto::StoredBytesReply& reply : round.replies)
    for (const proto::GroupBytes& group : reply.groups())
      queues += group.queues();
  return Milliseconds(queues / queues_per_ms_of_pause);
}

}  // namespace

StorageWatch::StorageWatch(Parts parts)
    : with_(std::move(parts)), ledger_(with_.node_status.self), timer_(reactor()) {
  for (std::size_t i = 0; i < with_.lanes.size(); ++i)
    meters_.emplace_back(with_.lanes, i);
  with_.wire.answers().on<peers::StoredBytes>(
      [this](const auto&, const auto& respond) { answer(respond); });
  with_.accounts->on_request([this] { reactor().post([this] { on_request(); }); });
  reactor().post([this] { begin_round(); });
}

void StorageWatch::stop() {
  with_.accounts->on_request(nullptr);
  reactor().post([this] {
    is_stopped_ = true;
    timer_.cancel();
  });
}

void StorageWatch::answer(const peers::Respond<peers::StoredBytes>& respond) {
  // The lanes' rows are collected on this watch's reactor.
  const auto reply = std::make_shared<proto::StoredBytesReply>();
  const auto missing = std::make_shared<std::size_t>(meters_.size());
  const auto add_rows = [this, reply, missing, respond](std::vector<proto::GroupBytes> rows) {
    for (proto::GroupBytes& row : rows)
      *reply->add_groups() = std::move(row);
    if (--*missing > 0) return;
    reply->set_node(with_.node_status.self.load().value);
    for (const auto& [vhost, account] : with_.accounts->all()) {
      proto::VhostPublishes& row = *reply->add_publishes();
      row.set_vhost(vhost);
      row.set_decided_bytes(account->decided());
      row.set_admitted_bytes(account->admitted());
    }
    respond(*reply);
  };
  for (std::size_t i = 0; i < meters_.size(); ++i)
    with_.lanes.at(i).reactor().post([this, i, add_rows] {
      meters_[i].measure(runtime::posting<std::vector<proto::GroupBytes>>(reactor(), add_rows));
    });
}

void StorageWatch::on_request() {
  is_requested_ = true;
  if (!timer_.is_active()) return;
  timer_.start(std::max(next_round_from_ - reactor().now(), BootTime(0)),
               [this] { begin_round(); });
}

void StorageWatch::begin_round() {
  timer_.cancel();
  const auto catalog = with_.node_status.catalog();
  const auto round = std::make_shared<StorageRound>();
  round->limits = catalog::storage_limits(*catalog);
  if (round->limits.empty()) return end_round(*round);
  round->index = catalog->index();
  round->groups = groups_with_messages(*catalog);
  using Reply = std::optional<proto::StoredBytesReply>;
  const std::vector<NodeId> nodes = with_.wire.responsive_nodes();
  for (const NodeId node : nodes)
    with_.wire.ask<peers::StoredBytes>(
        node, {}, stored_bytes_timeout,
        runtime::posting<Reply>(reactor(), [this, round, node, asked = nodes.size()](Reply reply) {
          if (reply)
            round->replies.push_back(*std::move(reply));
          else
            round->unanswered.push_back(node);
          if (round->replies.size() + round->unanswered.size() == asked) end_round(*round);
        }));
}

void StorageWatch::end_round(const StorageRound& round) {
  if (is_stopped_) return;
  if (std::exchange(had_limits_, !round.limits.empty()) && round.limits.empty())
    for (std::size_t i = 0; i < meters_.size(); ++i)
      with_.lanes.at(i).reactor().post([this, i] { meters_[i].update(); });
  service::StorageAccounts::Allowances allowances = ledger_.add(round, reactor().now());
  log_full_vhosts(allowances);
  const Milliseconds for_queues = pause_for_queues(round);
  const Milliseconds least = std::max(least_round_interval, for_queues);
  const Milliseconds for_periodic = for_queues * std::int64_t{periodic_pause_factor};
  Milliseconds pause = std::max(calm_round_interval, for_periodic);
  for (const auto& [vhost, allowance] : allowances) {
    if (allowance.is_full) pause = std::min(pause, std::max(full_round_interval, for_periodic));
    if (!allowance.is_decided()) pause = least;
  }
  next_round_from_ = reactor().now() + least;
  timer_.start(pause, [this] { begin_round(); });
  withhold_unused_steps(allowances);
  with_.accounts->set_allowances(std::move(allowances));
}

// A node without publishers would keep its step for a second after others have filled the vhost.
// Its next publish waits for a measurement instead.
void StorageWatch::withhold_unused_steps(service::StorageAccounts::Allowances& allowances) {
  const auto before = std::exchange(admitted_, {});
  for (const auto& [vhost, account] : with_.accounts->all())
    if (account->admitted() > 0) admitted_[vhost] = account->admitted();
  if (std::exchange(is_requested_, false)) return;
  for (auto& [vhost, allowance] : allowances) {
    const auto was = before.find(vhost);
    const auto is = admitted_.find(vhost);
    if (is == admitted_.end() || (was != before.end() && was->second == is->second))
      allowance.admit_below = 0;
  }
}

void StorageWatch::log_full_vhosts(const service::StorageAccounts::Allowances& allowances) {
  const BootTime now = reactor().now();
  std::erase_if(logged_at_, [&](const auto& item) {
    const auto allowance = allowances.find(item.first);
    const bool is_full = allowance != allowances.end() && allowance->second.is_full;
    return !is_full && now >= item.second + full_log_interval;
  });
  for (const auto& [vhost, allowance] : allowances)
    if (allowance.is_full && logged_at_.try_emplace(vhost, now).second)
      runtime::log_warning(
          "vhost '{}' stores {} bytes and its limit max-stored-bytes is {}, so its publishes are "
          "refused. Consume or purge its messages, or raise the limit",
          vhost, allowance.stored_bytes, allowance.limit_bytes);
}

}  // namespace warren
