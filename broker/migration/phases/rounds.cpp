#include "broker/migration/phases/rounds.h"

#include <algorithm>
#include <set>
#include <utility>

#include "broker/migration/audit.h"
#include "broker/migration/transfer/transfer_state.h"

namespace warren::migration {

namespace {

// RabbitMQ refreshes its listed counts every 5 s, and a leader election takes about as long.
constexpr std::chrono::seconds counts_lag{6}, verify_timeout{15};
constexpr std::uint64_t short_ttl_ms = 3'600'000;

}  // namespace

Outcome<std::vector<Queue>> Rounds::list(const std::string& vhost, Discrepancies& discrepancies) {
  const auto rows = list_queues(parts_.plan.source, vhost);
  if (!rows) return std::unexpected(rows.error());
  std::vector<Queue> queues;
  for (const json::value& row : items_of(*rows))
    if (Queue& queue = queues.emplace_back(Queue::of(row)); parts_.from_rabbitmq && !queue.quorum)
      queue.delivery_limit.reset();
  const auto is_private = [](const Queue& one) {
    return one.exclusive || one.name.starts_with("amq.");
  };
  if (std::erase_if(queues, is_private) > 0 && !std::exchange(reported_exclusive_, true))
    parts_.plan.inform(
        "Exclusive and server-named queues are not migrated, because they belong to their "
        "clients.");
  const auto is_new = [this](const Queue& one) { return !definitions_.has_queue(one); };
  if (std::ranges::any_of(queues, is_new)) {
    Outcome<> done = definitions_.reload();
    if (done) done = parts_.definition_sync.import_queues();
    if (!done) return std::unexpected(done.error());
  }
  if (parts_.from_rabbitmq && !parts_.destination.is_rabbitmq()) {
    const Outcome<bool> cancelled = parts_.wills.cancel_obsolete(vhost, *rows, queues);
    if (!cancelled) return std::unexpected(cancelled.error());
    // A later will of the same client must count as a new queue.
    if (auto loaded = *cancelled ? definitions_.reload() : Outcome<>(); !loaded)
      return std::unexpected(loaded.error());
  }
  const std::vector<Queue> deleted = update_ledger(vhost, queues);
  if (auto watched = parts_.drops.update(vhost); !watched) return std::unexpected(watched.error());
  if (auto kept = keeper_.update(vhost, *rows); !kept) return std::unexpected(kept.error());
  const auto can_drop = [](const Queue& one) { return one.can_drop() && follows_reader(one); };
  if (parts_.plan.waits && std::ranges::any_of(queues, can_drop))
    if (auto noted = parts_.checkpoint.set_forwarding(vhost, true); !noted)
      return std::unexpected(noted.error());
  const Broker destination =
      parts_.definition_sync.routes(vhost).direct_enqueue ? Broker::warren : Broker::rabbitmq;
  if (auto checked = parts_.loss_check.check(vhost, destination, *rows, queues); !checked)
    return std::unexpected(checked.error());
  for (const Queue& queue : queues)
    if (is_new(queue))
      discrepancies[{vhost, queue.name}] = {"it is missing from the source's definitions"};
  std::erase_if(queues, is_new);
  parts_.sessions.assign(queues);
  parts_.expiry.on_listed(vhost, queues);
  queues.insert(queues.end(), deleted.begin(), deleted.end());
  for (const Queue& queue : queues)
    if (auto planned = queue.stream ? parts_.streams.plan(queue) : Outcome<>(); !planned)
      return std::unexpected(planned.error());
  return queues;
}

// Gives each queue a row. Returns those that the source has deleted, but that have saved messages.
std::vector<Queue> Rounds::update_ledger(const std::string& vhost, std::vector<Queue>& queues) {
  std::set<std::string> listed;
  for (Queue& queue : queues) {
    listed.insert(queue.name);
    LedgerRow& row = parts_.ledger[{vhost, queue.name}];
    row.is_stream = queue.stream;
    row.collects_events = queue.collects_events = definitions_.collects_events(queue);
    queue.own_ttl_ms = row.own_ttl_ms;
    row.drops.has_short_ttl = std::min(queue.ttl_ms.value_or(UINT64_MAX),
                                       row.own_ttl_ms.value_or(UINT64_MAX)) < short_ttl_ms;
    row.drops.is_possible = queue.can_drop() && follows_reader(queue);
    row.drops.has_dead_letter_route = queue.dead_letter_route.exchange.has_value();
    row.drops.earlier = parts_.checkpoint.earlier_drops(queue);
    row.drops.may_hide_ttls = parts_.plan.waits && !queue.can_drop() && !queue.expires &&
                              std::min(queue.drop_length, queue.drop_bytes) == UINT64_MAX &&
                              !mqtt_client_of(queue.name);
  }
  std::vector<Queue> deleted;
  for (auto at = parts_.ledger.lower_bound({vhost, ""});
       at != parts_.ledger.end() && at->first.first == vhost; ++at) {
    if (listed.contains(at->first.second)) continue;
    at->second.on_deleted_at_source();
    if (at->second.saved > 0) deleted.push_back({.vhost = vhost, .name = at->first.second});
  }
  return deleted;
}

Outcome<> Rounds::hold_expiry(const std::string& vhost) {
  const bool is_active =
      parts_.definition_sync.all_vhosts_live() || parts_.checkpoint.is_cut_over(vhost);
  return is_active && !parts_.destination.is_rabbitmq() ? parts_.expiry.apply(vhost) : Outcome<>();
}

Outcome<RoundResult> Rounds::transfer(const std::vector<Queue>& queues, Verify goal) {
  const std::string& vhost = queues.front().vhost;
  std::vector<Queue> over_amqp;
  for (const Queue& queue : queues) {
    parts_.ledger[{vhost, queue.name}].is_verified = false;
    if (!parts_.streams.is_direct(queue)) over_amqp.push_back(queue);
  }
  Outcome<RoundResult> found;
  if (!over_amqp.empty())
    found = parts_.transfer.round(over_amqp, parts_.definition_sync.routes(vhost), goal);
  if (found) parts_.streams.copy(queues, goal, *found);
  for (const Queue& queue : queues) {
    LedgerRow& row = parts_.ledger[{vhost, queue.name}];
    if (const StreamCopy* copy = parts_.streams.copy_of(queue)) row.confirmed = copy->copied();
    if (parts_.streams.is_direct(queue)) {
      row.is_verified = goal == Verify::nothing_left;
      row.at_source = queue.listed_messages;
    }
    row.is_verified &= found && !parts_.transfer.is_stopped() &&
                       !found->discrepancies.contains({vhost, queue.name});
    if (found && found->has_consumers.contains({vhost, queue.name}))
      parts_.expiry.on_counted(queue, found->has_consumers[{vhost, queue.name}]);
  }
  if (found) parts_.markers.update(vhost);
  return found;
}

// RabbitMQ counts a classic queue on request, but quorum queues and streams only periodically.
// Waits until the counts that `goal` needs are newer than the last use of the source. Returns
// whether it waited.
bool Rounds::await_current_counts(const std::vector<Queue>& queues, Verify goal) {
  const auto needs_periodic_count = [&](const Queue& queue) {
    // Only a stream's length reveals a compressed batch at its start or end.
    if (queue.stream) return goal != Verify::no && !parts_.streams.is_direct(queue);
    return queue.quorum && goal == Verify::nothing_left;
  };
  const auto wait =
      std::chrono::ceil<std::chrono::milliseconds>(last_in_use_ + counts_lag - Clock::now());
  if (!parts_.from_rabbitmq || wait.count() <= 0 ||
      std::ranges::none_of(queues, needs_periodic_count))
    return false;
  parts_.transfer.run_for(wait);
  return true;
}

Outcome<RoundResult> Rounds::run(Verify goal, const Discrepancies* only) {
  RoundResult all;
  for (const std::string& vhost : parts_.definition_sync.vhosts()) {
    auto queues = list(vhost, all.discrepancies);
    if (queues && await_current_counts(*queues, goal)) queues = list(vhost, all.discrepancies);
    if (!queues) return std::unexpected(queues.error());
    if (auto held = hold_expiry(vhost); !held) return std::unexpected(held.error());
    // A queue without a count has been declared since the first check.
    if (only != nullptr)
      std::erase_if(*queues, [&](const Queue& one) {
        return !only->contains({vhost, one.name}) &&
               (goal != Verify::nothing_left || parts_.ledger[{vhost, one.name}].at_source);
      });
    if (queues->empty() || parts_.transfer.is_stopped()) continue;
    if (goal == Verify::nothing_left)
      if (auto listed = add_listed_messages(parts_.plan.source, vhost, *queues); !listed)
        return std::unexpected(listed.error());
    Outcome<RoundResult> found = transfer(*queues, goal);
    if (!found) return found;
    all.found += found->found;
    all.missed += found->missed;
    all.left += found->left;
    all.discrepancies.merge(found->discrepancies);
    for (const std::string& failure : found->failures)
      parts_.report_omission(fmt::format(
          "{}; its messages stay at the source{}", failure,
          failure.contains("refused for user")
              ? ". Give that user the permissions configure and read, and run the command again"
              : ""));
  }
  return all;
}

Outcome<RoundResult> Rounds::verify(Verify goal) {
  Outcome<RoundResult> first = run(goal);
  if (!first) return first;
  Discrepancies open = std::exchange(first->discrepancies, {});
  // A round that moves a backlog must leave time for another, which finds the queue empty.
  Clock::duration longest_round{};
  for (const auto start = Clock::now(); !open.empty() && !parts_.transfer.is_stopped();) {
    const auto deadline = start + verify_timeout + longest_round;
    parts_.transfer.disconnect_idle();
    for (const auto& [name, discrepancy] : std::exchange(open, {}))
      (discrepancy.is_final || Clock::now() > deadline ? first->discrepancies : open)[name] =
          discrepancy;
    if (open.empty()) break;
    parts_.transfer.run_for(round_pause);
    const auto round_start = Clock::now();
    Outcome<RoundResult> again = run(goal, &open);
    longest_round = std::max(longest_round, Clock::now() - round_start);
    if (!again) return again;
    first->left += again->left;
    open = std::move(again->discrepancies);
  }
  return first;
}

Outcome<> Rounds::count_drops() {
  for (const auto deadline = Clock::now() + counts_lag;; parts_.transfer.run_for(round_pause)) {
    const bool is_last = Clock::now() > deadline || parts_.transfer.is_stopped();
    bool is_settled = true;
    for (const std::string& vhost : parts_.definition_sync.vhosts()) {
      const Outcome<bool> concluded = parts_.drops.conclude(vhost);
      if (!concluded) return without_value(concluded);
      is_settled &= *concluded;
    }
    if (is_settled || is_last) return {};
  }
}

void Rounds::report(const Discrepancies& discrepancies, bool is_final) {
  for (const auto& [name, discrepancy] : discrepancies) {
    const std::string text =
        fmt::format("queue '{}' in vhost '{}' {} moved completely: {}", name.second, name.first,
                    is_final ? "has not" : "has not yet", discrepancy.reason);
    is_final ? parts_.report_omission(text) : parts_.plan.warn(text);
  }
}

}  // namespace warren::migration
