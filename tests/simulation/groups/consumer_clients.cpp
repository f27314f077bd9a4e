#include "tests/simulation/groups/consumer_clients.h"

#include <fmt/format.h>

#include <algorithm>
#include <string>

#include "tests/simulation/groups/kafka_replicas.h"

namespace warren::simulation {

namespace {

bool has_partition(const kafka::PartitionSet& set, catalog::TopicId topic, std::int32_t partition) {
  return set.contains(topic) && std::ranges::binary_search(set.at(topic), partition);
}

// Returns 0 if it is no member.
std::uint64_t consumer_number(const kafka::ConsumerMembership* group, const std::string& id) {
  return group != nullptr && group->members().contains(id) ? group->members().at(id).number : 0;
}

}  // namespace

void ConsumerClients::start() {
  for (std::size_t client = 0; client < members; ++client)
    clients_.emplace_back(world_, client == 0, [this, client] { on_assigned(client); });
  is_running_ = true;
  step();
}

void ConsumerClients::step() {
  if (!is_running_) return;
  world_.after_us(world_.draw(5'000, 40'000), [this] { step(); });
  Process* process = any_serving_process(cluster_);
  if (process != nullptr && process->node() != failed_ &&
      knows_topic(*process, named_topic, named_partitions) &&
      knows_topic(*process, matched_topic, matched_partitions))
    clients_[steps_++ % members].step(*process);
}

const kafka::ConsumerMembership* ConsumerClients::newest_membership() {
  EntryIndex newest;
  const kafka::ConsumerMembership* found = nullptr;
  visit_group_replicas(cluster_, consumer_group, [&](const auto& state, const kafka::Group* group) {
    if (state.applied() < newest) return;
    newest = state.applied();
    found = group == nullptr ? nullptr : group->consumers();
  });
  return found;
}

// A member that has timed out may not know it yet. It is therefore looked up in a replica that has
// the new assignment.
void ConsumerClients::on_assigned(std::size_t client) {
  const kafka::ConsumerMembership* group = newest_membership();
  numbers_[client] = consumer_number(group, clients_[client].id());
  if (numbers_[client] == 0) return;
  for (const auto& [topic, partitions] : group->partitions().assignment(numbers_[client]))
    for (const std::int32_t partition : partitions) {
      if (!has_partition(clients_[client].owned(), topic, partition)) continue;
      const std::size_t last =
          std::exchange(last_owners_.try_emplace({topic, partition}, client).first->second, client);
      if (last == client) continue;
      ++world_.tally["partition handed over"];
      if (has_partition(clients_[last].owned(), topic, partition) && numbers_[last] != 0 &&
          consumer_number(group, clients_[last].id()) == numbers_[last])
        world_.violation(fmt::format("a partition has two owners: consumers {} and {}",
                                     clients_[last].id(), clients_[client].id()));
    }
}

bool ConsumerClients::has_converged() {
  const kafka::ConsumerMembership* group = newest_membership();
  if (group == nullptr || group->state() != kafka::GroupState::stable ||
      group->members().size() != members)
    return false;
  std::size_t owned = 0;
  for (const ConsumerClient& client : clients_) {
    const auto member = group->members().find(client.id());
    if (member == group->members().end() || client.epoch() != group->epoch() ||
        client.owned() != group->partitions().assignment(member->second.number) ||
        client.has_pattern() ==
            group->subscriptions().at(member->second.subscription).pattern.empty())
      return false;
    for (const auto& [topic, partitions] : client.owned())
      owned += partitions.size();
  }
  const bool has_pattern = std::ranges::any_of(clients_, &ConsumerClient::has_pattern);
  return owned == named_partitions + (has_pattern ? matched_partitions : 0);
}

// It must stay so for longer than a request is delayed.
void ConsumerClients::converge() {
  for (ConsumerClient& client : clients_)
    client.behave();
  const BootTime deadline = world_.now() + Milliseconds(120'000);
  BootTime since = world_.now();
  while (!world_.failed() && world_.now() < since + Milliseconds(1'500)) {
    world_.run_until(world_.now() + Milliseconds(100));
    if (!has_converged()) since = world_.now();
    if (world_.now() > deadline) world_.violation("the consumers do not converge");
  }
}

void ConsumerClients::play_failover() {
  converge();
  const std::int32_t epoch = clients_.front().epoch();
  clients_.front().restart();
  converge();
  if (clients_.front().epoch() != epoch)
    return world_.violation("a static member's restart has caused a rebalance");
  ++world_.tally["static consumer restarted without a rebalance"];

  const Process* leader = cluster_.leader_of(GroupId(1));
  if (leader == nullptr) return;
  failed_ = leader->node();
  for (const NodeId other : cluster_.serving()) {
    if (other == failed_) continue;
    world_.cut(failed_, other);
    world_.cut(other, failed_);
  }
  if (world_.chance(500)) cluster_.crash(failed_);
  ++world_.tally["stable consumers lose their leader"];
  world_.run_until(world_.now() + Milliseconds(3 * consumer_session_ms));
  world_.mend_all();
  cluster_.start(failed_);
  converge();
  failed_ = NodeId();
  if (clients_.front().epoch() != epoch) world_.violation("a failover has caused a rebalance");
}

void ConsumerClients::finish() {
  if (!is_running_) return;
  converge();
  is_running_ = false;
  for (ConsumerClient& client : clients_)
    client.disconnect();
  const BootTime deadline = world_.now() + Milliseconds(120'000);
  while (!world_.failed()) {
    const kafka::ConsumerMembership* group = newest_membership();
    if (group != nullptr && group->members().empty()) break;
    world_.run_until(world_.now() + Milliseconds(100));
    if (world_.now() > deadline) world_.violation("silent consumers stay in their group");
  }
  compare_kafka_replicas(cluster_);
}

}  // namespace warren::simulation
