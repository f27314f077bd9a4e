#include "broker/queue_group/session/held_commands.h"

#include <algorithm>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <variant>

#include "broker/queue/content.h"

namespace warren::queue_group {

namespace {

// The control block and the allocator's overhead of a content's own buffer.
constexpr std::size_t own_buffer_overhead = 48;

// Returns true if the command had targets, and has none left.
bool remove_lost_targets(queue::ClientCommand& command, const std::set<QueueId>& lost) {
  if (targets_of(command).empty()) return false;
  auto* publish = std::get_if<queue::Publish>(&command);
  auto& queues = publish != nullptr ? publish->queues : std::get<queue::Part>(command).queues;
  const auto removed =
      std::ranges::remove_if(queues, [&](QueueId id) { return lost.contains(id); });
  queues.erase(removed.begin(), removed.end());
  return queues.empty();
}

void report_refused_publish(const queue::Publish& publish, queue::Outcome outcome,
                            HeldQueues& held) {
  // A decision about a prepared message is not a message of the queue.
  if (publish.preparation.decides()) return;
  std::vector<QueueId> queues;
  for (const QueueId queue : publish.queues)
    if (outcome.code != queue::OutcomeCode::rejected)
      held.lose(queue, HeldQueues::Cause::refusal);
    else if (outcome.value == 0 || (outcome.value & queue::refusal_bit(queue)) != 0)
      queues.push_back(queue);
  if (!queues.empty()) held.add_refusal(std::move(queues));
}

// What the outcome of a transaction's prepare step means for each of its publishes. A step that is
// refused stores none of them, whereas a partial one omits only those for full queues. Work
// that skips full queues has promised them nothing.
queue::Outcome outcome_of_prepared_publish(const queue::TransactionStep& step,
                                           queue::Outcome of_step) {
  if (of_step.code != queue::OutcomeCode::ok) return {queue::OutcomeCode::session_ended};
  const bool is_partial =
      !step.skips_full && of_step.value == std::to_underlying(queue::TransactionRefusal::full);
  return {is_partial ? queue::OutcomeCode::rejected : queue::OutcomeCode::ok};
}

}  // namespace

std::span<const QueueId> targets_of(const queue::ClientCommand& command) {
  if (const auto* publish = std::get_if<queue::Publish>(&command))
    return {publish->queues.data(), publish->queues.size()};
  if (const auto* part = std::get_if<queue::Part>(&command))
    return {part->queues.data(), part->queues.size()};
  return {};
}

void detach_content(queue::ClientCommand& command) {
  if (auto* part = std::get_if<queue::Part>(&command)) part->octets = queue::own_copy(part->octets);
  auto* publish = std::get_if<queue::Publish>(&command);
  if (publish == nullptr) return;
  queue::Content copy = queue::own_copy(publish->content);
  if (publish->sequence) {
    const auto both = std::make_shared<std::pair<std::shared_ptr<const void>, std::string>>(
        copy.owner, publish->sequence.publisher);
    publish->sequence.publisher = both->second;
    copy.owner = both;
  }
  publish->content = std::move(copy);
}

std::uint32_t held_size_of(const queue::ClientCommand& command) {
  std::size_t bytes = sizeof(command) + sizeof(UndecidedCommand) + targets_of(command).size_bytes();
  if (const auto* publish = std::get_if<queue::Publish>(&command))
    bytes += own_buffer_overhead + publish->content.exchange.size() +
             publish->content.routing_key.size() + publish->content.size();
  else if (const auto* part = std::get_if<queue::Part>(&command))
    bytes += own_buffer_overhead + part->octets.size();
  return static_cast<std::uint32_t>(bytes);
}

// All publishes of a transaction wait, because the answer to any of them lets its coordinator
// continue.
void await_rejecting_queues(std::span<const queue::ClientCommand> commands,
                            std::span<UndecidedCommand> undecided, RejectingQueues& rejecting) {
  using Action = queue::TransactionAction;
  std::size_t begun = 0;
  bool may_be_refused = false;  // a publish since `begun`
  for (std::size_t i = 0; i < commands.size(); ++i) {
    if (const auto* publish = std::get_if<queue::Publish>(&commands[i])) {
      if (publish->preparation.decides() ||
          std::ranges::none_of(publish->queues, [&](QueueId id) { return rejecting.contains(id); }))
        continue;
      may_be_refused = true;
      undecided[i].awaits_host |= undecided[i].origin.tag >= first_confirmed_tag;
    } else if (const auto* step = std::get_if<queue::TransactionStep>(&commands[i])) {
      if (step->action == Action::prepare && may_be_refused && !step->skips_full)
        for (UndecidedCommand& one : undecided.subspan(begun, i - begun))
          one.awaits_host = true;
      begun = i;
      may_be_refused = false;
    }
  }
}

// A message is freed with the last of its queues.
std::vector<QueueId> choose_queues_to_lose(std::span<const queue::ClientCommand> commands,
                                           std::span<const UndecidedCommand> undecided,
                                           std::uint64_t needed) {
  const auto targets = [&](std::size_t i) {
    return undecided[i].is_content ? targets_of(commands[i]) : std::span<const QueueId>();
  };
  std::map<QueueId, std::uint64_t> load;
  for (std::size_t i = 0; i < commands.size(); ++i)
    for (const QueueId queue : targets(i))
      load[queue] += undecided[i].held_bytes;
  std::vector<QueueId> order;
  for (const auto& [queue, bytes] : load)
    order.push_back(queue);
  std::ranges::sort(order, std::greater(), [&](QueueId id) { return std::pair(load.at(id), id); });
  std::map<QueueId, std::size_t> rank;
  for (const QueueId queue : order)
    rank.emplace(queue, rank.size());

  std::vector<std::uint64_t> freed_with(order.size());
  for (std::size_t i = 0; i < commands.size(); ++i) {
    std::size_t last = 0;
    for (const QueueId queue : targets(i))
      last = std::max(last, rank.at(queue));
    if (!targets(i).empty()) freed_with[last] += undecided[i].held_bytes;
  }
  std::size_t count = 0;
  for (std::uint64_t freed = 0; freed < needed && count < order.size(); ++count)
    freed += freed_with[count];
  order.resize(count);
  return order;
}

// A dropped publish of a transaction is answered as the host would answer it. Otherwise the
// coordinator would stop waiting, although the other publishes may not be held.
Dropped drop_commands_for(const std::set<QueueId>& lost,
                          std::vector<queue::ClientCommand>& commands,
                          std::vector<UndecidedCommand>& undecided, std::size_t first) {
  using Action = queue::TransactionAction;
  Dropped dropped;
  std::size_t kept = first;
  bool in_transaction = false;
  std::uint64_t dropped_items = 0;  // of the current transaction
  for (std::size_t i = first; i < commands.size(); ++i) {
    if (remove_lost_targets(commands[i], lost)) {
      const auto* publish = std::get_if<queue::Publish>(&commands[i]);
      const queue::UploadId upload = publish != nullptr ? publish->upload : queue::UploadId();
      if (publish != nullptr && in_transaction) ++dropped_items;
      dropped.commands.push_back(
          {undecided[i], in_transaction ? queue::Outcome() : undecided[i].outcome_without_host()});
      if (!upload) continue;
      // The host may have some of its parts, and the next message may use the same id.
      commands[i] = queue::DropUpload{{}, upload};
      undecided[i] = {.origin = {}, .told = true, .with_next = undecided[i].with_next};
    }
    if (auto* step = std::get_if<queue::TransactionStep>(&commands[i])) {
      in_transaction = step->action == Action::begin;
      const std::uint64_t fewer = std::exchange(dropped_items, 0);
      step->items -= fewer;
      if (step->action == Action::prepare && fewer > 0 && step->items == 0 &&
          std::holds_alternative<queue::TransactionStep>(commands[kept - 1])) {
        dropped.transactions.insert(step->id);
        dropped.commands.push_back({undecided[--kept], {}});  // its begin step
      }
      if (!in_transaction && dropped.transactions.contains(step->id)) {
        dropped.commands.push_back({undecided[i], held_outcome});
        continue;
      }
    }
    if (kept != i) commands[kept] = std::move(commands[i]);
    undecided[kept++] = undecided[i];
  }
  commands.resize(kept);
  undecided.resize(kept);
  return dropped;
}

void report_refusals(std::span<const queue::ClientCommand> commands,
                     std::span<const UndecidedCommand> undecided,
                     std::span<const queue::Outcome> outcomes, HeldQueues& held) {
  // In reverse, because a transaction's last step has the outcome of its publishes.
  bool in_transaction = false;
  queue::Outcome of_transaction;
  for (std::size_t i = commands.size(); i-- > 0;) {
    if (const auto* step = std::get_if<queue::TransactionStep>(&commands[i])) {
      const bool prepares = step->action == queue::TransactionAction::prepare;
      in_transaction = prepares || step->action == queue::TransactionAction::decide;
      // A coordinator always waits for its primary, and so learns of a refusal.
      of_transaction =
          prepares ? outcome_of_prepared_publish(*step, outcomes[i]) : queue::Outcome();
    }
    const auto* publish = std::get_if<queue::Publish>(&commands[i]);
    if (publish == nullptr || !undecided[i].is_held) continue;
    // It also waits for a secondary if it has not asked for the outcomes of the publishes.
    if (undecided[i].origin.tag < (in_transaction ? 1 : first_confirmed_tag)) continue;
    const queue::Outcome outcome = in_transaction ? of_transaction : outcomes[i];
    if (outcome.code != queue::OutcomeCode::ok && outcome.code != queue::OutcomeCode::queue_gone)
      report_refused_publish(*publish, outcome, held);
  }
}

}  // namespace warren::queue_group
