#include "tests/simulation/moves/moving_queues.h"

#include <fmt/format.h>
#include <array>

#include <algorithm>
#include <utility>
#include <vector>

#include "broker/queue_group/leader/queue_leader.h"
#include "tests/simulation/clients/queue_kinds.h"

namespace warren::simulation {

namespace {

constexpr char doomed_queue_name[] = "moving-doomed";

std::string moving_name(std::size_t kind) {
  return fmt::format("moving{}", kind);
}

catalog::Arguments moving_arguments(MovingKind kind) {
  switch (kind) {
    case MovingKind::deduplicating:
      return {{"x-message-deduplication", "bool", "true"}, {"x-cache-size", "long", "100000"}};
    case MovingKind::priorities:
      return {{"x-max-priority", "long", "3"}};
    case MovingKind::single_active:
      return {{"x-single-active-consumer", "bool", "true"}};
    case MovingKind::counting:
      return {{"x-queue-type", "longstr", "quorum"},
              {"x-delivery-limit", "long", "1000"},
              {"x-delayed-retry-type", "longstr", "all"},
              {"x-delayed-retry-min", "long", "200"},
              {"x-delayed-retry-max", "long", "600"}};
    case MovingKind::ordered:
      return {{"x-order-key", "longstr", "routing-key"}};
    case MovingKind::expiring:
      return {{"x-message-ttl", "long", std::to_string(moving_ttl.count())},
              {"x-dead-letter-strategy", "longstr", "at-least-once"},
              {"x-overflow", "longstr", "reject-publish"},
              {"x-dead-letter-exchange", "longstr", ""},
              {"x-dead-letter-routing-key", "longstr",
               moving_name(std::to_underlying(MovingKind::burying))}};
    case MovingKind::delaying:
    case MovingKind::burying:
      break;
  }
  return {};
}

void define_blindly(Process& process, std::uint64_t reactor, catalog::Command command) {
  process.definitions(reactor).define(std::move(command), [](const Result<catalog::Outcome>&) {});
}

void declare_moving(Process& process, std::string name, catalog::Arguments arguments) {
  catalog::DeclareQueue command;
  command.vhost = "/";
  command.name = std::move(name);
  command.durable = true;
  command.arguments = std::move(arguments);
  command.node = process.node();
  command.incarnation = process.incarnation();
  define_blindly(process, 0, std::move(command));
}

}  // namespace

void MovingQueues::start() {
  is_running_ = true;
  cluster_.moves = &checker_;
  cluster_.after_turn = [this](Process& process) {
    for (MovingClient& client : clients_)
      client.publish_around_move(process);
  };
  for (int client = 0; client < 3; ++client)
    client_step(nullptr);
  operator_step();
  watch();
}

Process* MovingQueues::any_process() {
  const std::vector<NodeId> nodes = cluster_.serving();
  return nodes.empty() ? nullptr : cluster_.process(nodes[world_.draw(0, nodes.size() - 1)]);
}

// Returns true if that reactor knows all queues.
bool MovingQueues::declare(Process& process, std::uint64_t reactor) {
  bool knows_all = true;
  for (std::size_t kind = 0; kind < moving_kinds; ++kind) {
    const catalog::QueueInfo* info = process.catalog(reactor).queue("/", moving_name(kind));
    knows_all &= info != nullptr;
    if (info == nullptr)
      declare_moving(process, moving_name(kind), moving_arguments(static_cast<MovingKind>(kind)));
    else
      checker_.add_queue(queues_[kind] = info->id, static_cast<MovingKind>(kind));
  }
  return knows_all;
}

void MovingQueues::client_step(MovingClient* client) {
  if (!is_running_) return;
  if (client == nullptr || !client->is_alive()) {
    if (client != nullptr) client->close();
    Process* process = any_process();
    const std::uint64_t reactor = world_.draw(0, 1);
    if (process != nullptr && process->definitions(reactor).may_route() &&
        declare(*process, reactor))
      client =
          &clients_.emplace_back(cluster_, checker_, queues_, *process, reactor, clients_.size());
  } else if (!world_.calm && !is_draining_ && world_.chance(4)) {
    client->close();
  } else {
    if (!is_draining_) client->publish();
    if (is_draining_) client->finish_publishing();
    client->settle(is_draining_);
  }
  const bool is_connected = client != nullptr && client->is_alive();
  world_.after_us(is_connected ? world_.draw(10'000, 60'000) : 200'000,
                  [this, client] { client_step(client); });
}

void MovingQueues::operator_step() {
  if (is_draining_) return;
  world_.after(Milliseconds(world_.draw(50, 400)), [this] { operator_step(); });
  Process* process = any_process();
  if (process == nullptr || clients_.empty()) return;
  const std::size_t kind = world_.draw(0, moving_kinds);
  if (kind == moving_kinds) abuse_doomed_queue(*process);
  const std::string name = kind == moving_kinds ? doomed_queue_name : moving_name(kind);
  const GroupId target(static_cast<std::uint32_t>(world_.draw(1, cluster_.groups)));
  define_blindly(*process, 0, catalog::MoveQueue{"/", name, target});
  // The queues of the transactions also move together, so that their switches overlap.
  if (world_.chance(200))
    for (const auto other :
         {MovingKind::deduplicating, MovingKind::priorities, MovingKind::counting}) {
      const GroupId group(static_cast<std::uint32_t>(world_.draw(1, cluster_.groups)));
      define_blindly(*process, 0,
                     catalog::MoveQueue{"/", moving_name(std::to_underlying(other)), group});
    }
  if (!world_.chance(150)) return;
  world_.after_us(world_.draw(0, 60'000), [this, name] {
    if (Process* other = any_process()) define_blindly(*other, 0, catalog::CancelMove{"/", name});
  });
}

// Nothing is checked of its messages, but no group may keep anything of it in the end.
void MovingQueues::abuse_doomed_queue(Process& process) {
  const catalog::QueueInfo* info = process.catalog().queue("/", doomed_queue_name);
  if (info == nullptr) return declare_moving(process, doomed_queue_name, {});
  PublishingChannel channel(cluster_, process, 0);
  for (int i = 0; i < 20; ++i)
    channel.publish({.queues = {doomed_queue_name}, .body = std::string(40, 'd')});
  channel.close();
  world_.after_us(world_.draw(0, 80'000), [this] {
    Process* other = any_process();
    const auto* doomed = other ? other->catalog().queue("/", doomed_queue_name) : nullptr;
    if (doomed == nullptr) return;
    const bool deletes = world_.chance(500);
    if (other->catalog().moves().find(doomed->id) != nullptr)
      ++world_.tally[deletes ? "queue deleted while it moves" : "queue purged while it moves"];
    if (deletes)
      other->definitions(0).delete_queue(doomed->id, false, false, [](const auto&) {});
    else
      other->groups(0).submit(doomed->group, {queue::Purge{{}, doomed->id}});
  });
}

// Counts what the moves go through, as the catalog's leader sees it.
void MovingQueues::watch() {
  if (!is_running_) return;
  world_.after_us(2'000, [this] { watch(); });
  Process* leader = cluster_.leader_of(catalog_group_id);
  if (leader == nullptr || !leader->serving() || leader->catalog().index() <= watched_) return;
  const catalog::Snapshot& catalog = leader->catalog();
  watched_ = catalog.index();
  for (const QueueId queue : queues_) {
    const catalog::QueueInfo* info = queue ? catalog.queue(queue) : nullptr;
    if (info == nullptr) continue;
    const GroupId before = std::exchange(places_[queue], info->group);
    const bool has_moved = before && before != info->group;
    if (has_moved) ++world_.tally[world_.calm ? "queue moved without faults" : "queue moved"];
    const catalog::QueueMove* move = catalog.moves().find(queue);
    if (const auto last = switches_.find(queue);
        last != switches_.end() && (move == nullptr || move->epoch != last->second.epoch)) {
      Process* source = cluster_.leader_of(before);
      if (!has_moved) ++world_.tally["switch aborted"];
      if (has_moved && last->second.holds_messages)
        ++world_.tally["queue moved with unacknowledged messages"];
      if (source != nullptr && source->status(before)->term.value != last->second.term.value)
        ++world_.tally["source's leader changed during a switch"];
      switches_.erase(last);
    }
    if (move != nullptr && move->is_switching() && !switches_.contains(queue))
      watch_switch(catalog, *move);
  }
}

void MovingQueues::watch_switch(const catalog::Snapshot& catalog, const catalog::QueueMove& move) {
  const GroupId source = catalog.queue(move.id)->group;
  Switch& begun = switches_[move.id] = {move.epoch, move.switched_by};
  if (Process* process = cluster_.leader_of(source))
    if (const auto* leader = process->lanes().of(source).queues().leader(source))
      begun.holds_messages = leader->dispatcher().counts(move.id).unacknowledged > 0;
  if (!world_.faulty || !world_.chance(250)) return;
  const std::array groups{source, move.target, catalog_group_id};
  Process* victim =
      world_.chance(750) ? cluster_.leader_of(groups[world_.draw(0, 2)]) : any_process();
  if (victim == nullptr) return;
  ++world_.tally["crash during a switch"];
  cluster_.crash_soon(victim->node(), world_.draw(0, 80'000), world_.draw(10'000, 1'500'000));
}

// A queue is in the group that the catalog names, and nothing of it is in any other.
std::string MovingQueues::misplaced(const catalog::Snapshot& catalog, GroupId group,
                                    const queue::Machine& machine) const {
  if (!machine.copies().all().empty()) return fmt::format("group {} keeps a copy", group);
  if (!machine.moves().paused().empty() || !machine.moves().unclaimed().empty())
    return fmt::format("group {} is in the middle of a switch", group);
  for (const QueueId queue : queues_) {
    const queue::QueueRecord* record = machine.find(queue);
    if ((record != nullptr) != (catalog.queue(queue)->group == group))
      return fmt::format("queue {} is in two groups or in none", queue);
    if (record != nullptr && (record->messages.size() + record->aside() > 0 ||
                              machine.dead_letters().find(queue) != nullptr))
      return fmt::format("queue {} has {} messages", queue, record->messages.size());
  }
  return {};
}

std::string MovingQueues::leftover() {
  Process* process = cluster_.leader_of(catalog_group_id);
  if (process == nullptr || !process->serving() || !declare(*process, 0)) return "no catalog";
  const catalog::Snapshot& catalog = process->catalog();
  if (const catalog::QueueInfo* doomed = catalog.queue("/", doomed_queue_name)) {
    process->definitions(0).delete_queue(doomed->id, false, false, [](const auto&) {});
    return "a queue cannot be deleted";
  }
  if (!catalog.moves().empty()) return "a move does not end";
  for (const MovingClient& client : clients_)
    if (client.is_alive() && client.is_busy()) return "a client gets no answer";
  for (GroupId group(1); group.value <= cluster_.groups; ++group) {
    Process* leader = cluster_.leader_of(group);
    if (leader == nullptr) return fmt::format("group {} has no leader", group);
    if (std::string what = misplaced(catalog, group, leader->state(group)->machine());
        !what.empty())
      return what;
  }
  return {};
}

void MovingQueues::finish() {
  if (!is_running_) return;
  is_draining_ = true;
  cluster_.after_turn = nullptr;
  int quiet_rounds = 0;
  for (int round = 0; round < 600 && quiet_rounds < 3 && !world_.failed(); ++round) {
    world_.run_until(world_.now() + Milliseconds(200));
    quiet_rounds = leftover().empty() ? quiet_rounds + 1 : 0;
  }
  is_running_ = false;
  if (world_.failed()) return;
  if (quiet_rounds == 0) return world_.violation("moving queues are stuck: " + leftover());
  for (MovingClient& client : clients_)
    client.close();
  checker_.at_end();
  for (GroupId group(1); group.value <= cluster_.groups; ++group)
    cluster_.leader_of(group)->state(group)->machine().for_each_queue(
        [this](const queue::QueueRecord& record) {
          if (const auto counted = checker_.counted(record.id))
            cluster_.checkers.ledgers.compare(record, *counted);
        });
  check_commits();
}

void MovingQueues::check_commits() const {
  using enum service::CommitState;
  for (const MovingClient& client : clients_)
    for (const MovingClient::Commit& commit : client.commits()) {
      const auto arrived = std::ranges::count_if(commit.messages, [&](const auto& one) {
        return checker_.was_settled(one.first, one.second);
      });
      const bool is_whole = arrived == std::ssize(commit.messages);
      if ((arrived > 0 && !is_whole) || (commit.told == committed && !is_whole) ||
          (commit.told == rolled_back && arrived > 0))
        world_.violation(fmt::format("commit {} to moving queues is not atomic", commit.publisher));
    }
}

}  // namespace warren::simulation
