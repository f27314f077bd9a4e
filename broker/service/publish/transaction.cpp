#include "broker/service/publish/transaction.h"

#include <algorithm>
#include <map>
#include <set>

namespace warren::service {

namespace {

// Overhead charged per publish. It exceeds the space in an entry's columns, because the publish
// also takes memory here until the commit, and all commands are applied at once.
constexpr std::size_t columns = 128;
constexpr std::size_t columns_of_queue = 4;
// A smaller body is barely larger than an upload id, so it is not sent as a separate part.
constexpr std::size_t least_part = 256;

std::size_t octets_of(const Transaction::Published& one) {
  const queue::Content& content = one.whole;
  std::size_t octets =
      columns + content.exchange.size() + content.routing_key.size() + content.size();
  for (const Target& target : one.to.groups)
    octets += columns_of_queue * target.queues.size();
  return octets;
}

GroupCommands settle_commands(const std::vector<Transaction::Settled>& settled,
                              const queue::Origin& origin) {
  GroupCommands commands;
  for (const auto& [handed, kind] : settled) {
    if (handed.offset) continue;
    std::vector<queue::ClientCommand>& list = commands_of(commands, handed.group);
    auto* last = list.empty() ? nullptr : std::get_if<queue::Settle>(&list.back());
    if (last != nullptr && last->queue == handed.queue && last->kind == kind)
      last->messages.push_back(handed.held);
    else
      list.emplace_back(queue::Settle{origin, handed.queue, kind, {handed.held}});
  }
  return commands;
}

// Commands keep their order only within a group. A queue that moved during the transaction is named
// with several groups, so its messages get one of them: any is redirected to the present one.
// A body that was sent ahead must keep its group, so the other messages get the group of the last
// such body before them, or else of the first. Two such bodies differ only if a switch has held the
// earlier one, and MovingGroups::commit() puts the commands for the former group first.
void name_groups_in_order(std::vector<Transaction::Published>& published) {
  const auto differ = [](const Transaction::Published& one, const Transaction::Published& next) {
    return one.to.groups.size() != 1 || next.to.groups.size() != 1 ||
           one.to.groups.front().group != next.to.groups.front().group;
  };
  if (std::ranges::adjacent_find(published, differ) == published.end()) return;
  std::map<QueueId, GroupId> groups;
  std::set<QueueId> with_upload;
  bool has_moved = false;
  for (const Transaction::Published& one : published)
    for (const Target& target : one.to.groups)
      for (const QueueId queue : target.queues) {
        GroupId& group = groups.try_emplace(queue, target.group).first->second;
        has_moved |= group != target.group;
        if (one.command.upload && with_upload.insert(queue).second) group = target.group;
      }
  if (!has_moved) return;
  for (Transaction::Published& one : published)
    for (const Target& target : std::exchange(one.to.groups, {}))
      for (const QueueId queue : target.queues) {
        if (one.command.upload) groups[queue] = target.group;
        one.to.add(groups.at(queue), queue);
      }
}

}  // namespace

bool exceeds_transaction_pool(const Charge& memory) {
  const MemoryBudget& budget = memory.budget();
  if (!memory.is_excessive() || !budget.is_exhausted(Pool::transactions)) return false;
  const std::uint64_t all = budget.used(Pool::transactions);
  return memory.bytes() < all - all / 8;
}

bool Transaction::sends_ahead(std::size_t body, const Destinations& to, std::size_t most) const {
  return body >= least_part && octets + body > most && to.found && !to.groups.empty() &&
         to.replies.empty();
}

void Transaction::add(Published one) {
  octets += octets_of(one);
  published.push_back(std::move(one));
}

GroupCommands Transaction::take_back(const queue::Origin& origin) {
  GroupCommands commands;
  for (const Published& one : std::exchange(published, {}))
    if (one.command.upload)
      for (const Target& target : one.to.groups)
        commands_of(commands, target.group)
            .emplace_back(queue::DropUpload{origin, one.command.upload});
  return commands;
}

bool Transaction::has_stale_settle() const {
  return std::ranges::any_of(
      settled, [](const Settled& one) { return one.handed.refused && !one.handed.offset; });
}

GroupCommands Transaction::take_work() {
  phase = Phase::deciding;
  GroupCommands commands = settle_commands(settled, {});
  name_groups_in_order(published);
  for (Published& one : std::exchange(published, {}))
    for (const Target& target : one.to.groups) {
      one.command.queues = target.queues;
      commands_of(commands, target.group).emplace_back(one.command);
    }
  return commands;
}

void Transaction::begin(std::uint64_t of_commit) {
  wait = of_commit;
  phase = Phase::publishing;
  undecided = 1;
  refused = commits_nothing;
}

GroupCommands Transaction::take_publishes(const queue::Origin& origin) {
  name_groups_in_order(published);
  GroupCommands commands;
  for (Published& one : std::exchange(published, {})) {
    one.command.origin = origin;
    if (one.command.preparation.step == queue::PrepareStep::commit) {
      commits.push_back({one.to.groups.size()});
      one.command.origin.tag += commits.size();
    }
    undecided += one.to.groups.size();
    for (const Target& target : one.to.groups) {
      one.command.queues = target.queues;
      commands_of(commands, target.group).emplace_back(one.command);
    }
  }
  return commands;
}

GroupCommands Transaction::take_settles(const queue::Origin& origin) {
  GroupCommands commands = settle_commands(std::exchange(settled, {}), origin);
  phase = Phase::settling;
  undecided = 1;
  for (const auto& [group, list] : commands)
    undecided += list.size();
  return commands;
}

GroupCommands Transaction::take_settles_by_group() {
  GroupCommands commands = take_settles({});
  undecided = 1 + commands.size();
  return commands;
}

bool Transaction::accepts(std::uint64_t number, queue::OutcomeCode code) {
  using queue::OutcomeCode;
  const bool accepted = code == OutcomeCode::ok || code == OutcomeCode::queue_gone;
  if (phase != Phase::publishing || number == 0 || number > commits.size()) return accepted;
  Commit& commit = commits[number - 1];
  commit.had |= accepted;
  --commit.undecided;
  return accepted || (code == OutcomeCode::not_prepared && (commit.undecided > 0 || commit.had));
}

// Settles are sent only if all publishes were accepted. Otherwise a publish that replaces a settled
// message could be lost together with that message.
Transaction::Next Transaction::decide(bool accepted) {
  refused |= !accepted;
  if (--undecided > 0) return Next::wait;
  return phase == Phase::publishing && !refused ? Next::settle : Next::end;
}

}  // namespace warren::service
