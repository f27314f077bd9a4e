#include "broker/inspect/node/ledger/loss_watch.h"

#include <cstddef>
#include <cstdint>
#include <tuple>
#include <utility>

#include "broker/catalog/arguments.h"
#include "broker/catalog/mqtt/mqtt_bindings.h"
#include "broker/catalog/policy/queue_settings.h"
#include "broker/inspect/ledger/loss_problems.h"
#include "broker/inspect/node/lane_rows.h"
#include "broker/runtime/log.h"

namespace warren::inspect {

namespace {

// Calls visit(first item, length) for each run of items with the same key.
template <typename Items, typename Key, typename Visit>
void for_each_run(const Items& items, Key key, Visit visit) {
  for (std::size_t first = 0, end = 0; first < items.size(); first = end) {
    while (end < items.size() && key(items[end]) == key(items[first]))
      ++end;
    visit(items[first], end - first);
  }
}

// The broker gives that queue its length limit. One that a policy has replaced is configured.
bool has_own_qos0_limit(const catalog::Snapshot& catalog, const catalog::QueueInfo& queue) {
  if (!queue.exclusive || !catalog::is_mqtt_session_queue(queue.name)) return false;
  const auto own = catalog::integer_argument(queue.arguments, "x-max-length");
  const queue::Settings settings = catalog::queue_settings(queue, *catalog.policies());
  return own && !settings.dead_letters && settings.max_length == static_cast<std::uint64_t>(*own);
}

LetterCause cause_of(queue_group::DeadLetterObstacle obstacle) {
  if (obstacle == queue_group::DeadLetterObstacle::cycle) return LetterCause::cycle;
  return obstacle == queue_group::DeadLetterObstacle::refused ? LetterCause::refused
                                                              : LetterCause::unroutable;
}

}  // namespace

void LossWatch::on_applied(const queue::Effects& effects) {
  for_each_run(
      effects.damaged, [](QueueId id) { return id; },
      [this](QueueId id, std::size_t count) { note({id, LossKind::messages_damaged, count}); });
  for_each_run(
      effects.died,
      [](const queue::Death& one) { return std::pair(one.message.queue, one.reason); },
      [this](const queue::Death& first, std::size_t count) {
        if (first.reason != queue::DeathReason::maxlen) return;
        const catalog::QueueInfo* info = catalog_of(lane_).queue(first.message.queue);
        if (info != nullptr && has_own_qos0_limit(catalog_of(lane_), *info))
          note({info->id, LossKind::slow_subscriber, count});
      });
}

void LossWatch::on_letters(std::span<const queue_group::DeadLetterAnswer> answers) {
  using queue_group::DeadLetterAnswer;
  const auto key = [](const DeadLetterAnswer& one) {
    return std::tuple(one.queue, one.done, one.is_lost, one.obstacle);
  };
  for_each_run(answers, key, [this](const DeadLetterAnswer& first, std::size_t count) {
    if (first.obstacle == queue_group::DeadLetterObstacle::none) return;
    if (!first.done)
      note({first.queue, LossKind::dead_letters_waiting, 0, cause_of(first.obstacle)});
    else if (first.is_lost)
      note({first.queue, LossKind::dead_letters_lost, count, cause_of(first.obstacle)});
  });
}

void LossWatch::note(const RecentLosses::Loss& loss) {
  totals_[loss.kind] += loss.messages;
  const auto total = recent_.note(loss, lane_.reactor().now());
  if (const auto described = total ? describe(*total) : std::nullopt) {
    const Problem problem = problem_of_loss(*described);
    runtime::log_warning("{}: {} {}", problem.kind, problem.summary, problem.action);
  }
}

std::vector<QueueLoss> LossWatch::current() const {
  std::vector<QueueLoss> rows;
  for (const RecentLosses::Loss& loss : recent_.current(lane_.reactor().now()))
    if (auto row = describe(loss)) rows.push_back(*std::move(row));
  for (const cluster::EndedQueue& ended : lane_.sessions().ended_queues())
    if (lane_.reactor().now() - ended.at < RecentLosses::loss_memory)
      rows.push_back({LossKind::transient_queue_ended, ended.vhost, ended.name});
  return rows;
}

std::optional<QueueLoss> LossWatch::describe(const RecentLosses::Loss& loss) const {
  const catalog::Snapshot& catalog = catalog_of(lane_);
  const catalog::QueueInfo* info = catalog.queue(loss.queue);
  if (info == nullptr || info->hidden()) return std::nullopt;
  QueueLoss row{loss.kind, info->vhost, info->name, loss.messages, loss.cause};
  if (loss.kind == LossKind::dead_letters_waiting) {
    const queue_group::QueueLeader* leader = lane_.queues().leader(info->group);
    row.messages = leader == nullptr ? 0 : leader->dispatcher().counts(info->id).dead;
    if (row.messages == 0) return std::nullopt;
  } else if (loss.kind != LossKind::dead_letters_lost) {
    return row;
  }
  const auto route = catalog::queue_settings(*info, *catalog.policies()).dead_letters;
  if (!route) return std::nullopt;
  row.exchange = route->exchange;
  row.routing_key = route->key;
  if (!row.exchange.empty() && catalog.exchange(info->vhost, row.exchange) == nullptr)
    row.cause = LetterCause::no_exchange;
  return row;
}

}  // namespace warren::inspect
