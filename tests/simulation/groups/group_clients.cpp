#include "tests/simulation/groups/group_clients.h"

#include <utility>

#include "tests/simulation/groups/kafka_replicas.h"

namespace warren::simulation {

namespace {

constexpr const char* members_group = "members";
constexpr const char* simple_group = "simple";

}  // namespace

void GroupClients::start() {
  using enum GroupClient::Kind;
  for (std::size_t number = 0; number < members; ++number)
    clients_.emplace_back(cluster_, members_checker_, members_group,
                          number == 2 ? static_member : dynamic_member, number);
  clients_.emplace_back(cluster_, simple_checker_, simple_group, simple_consumer, members);
  is_running_ = true;
  step();
}

bool GroupClients::knows_topics(Process& process) {
  for (std::size_t topic = 0; topic < GroupChecker::topics; ++topic) {
    const std::string name = GroupChecker::topic_name(topic);
    if (kafka::stream_of(process.catalog(0), "/", name, 0) &&
        kafka::stream_of(process.catalog(1), "/", name, 0))
      continue;
    catalog::DeclareQueue command;
    command.vhost = "/";
    command.name = name;
    command.durable = true;
    command.arguments = {{"x-queue-type", "longstr", "stream"}};
    command.node = process.node();
    command.incarnation = process.incarnation();
    process.definitions(0).define(std::move(command), [](const Result<catalog::Outcome>&) {});
    return false;
  }
  return true;
}

void GroupClients::step() {
  if (!is_running_) return;
  world_.after_us(world_.draw(2'000, 20'000), [this] { step(); });
  check_replicas(members_group, members_checker_);
  check_replicas(simple_group, simple_checker_);
  Process* process = any_serving_process(cluster_);
  if (process != nullptr && knows_topics(*process))
    clients_[world_.draw(0, members)].step(*process);
}

void GroupClients::check_replicas(const std::string& name, GroupChecker& checker) {
  visit_group_replicas(cluster_, name, [&](const auto& state, const kafka::Group* group) {
    checker.on_replica(state.applied(), group);
  });
}

bool GroupClients::is_stable() const {
  const auto generation = clients_[0].stable_generation();
  for (std::size_t number = 1; number < members; ++number)
    if (clients_[number].stable_generation() != generation) return false;
  return generation.has_value();
}

bool GroupClients::is_empty() {
  bool is_empty = true;
  visit_group_replicas(cluster_, members_group, [&](const auto&, const kafka::Group* group) {
    is_empty &= group != nullptr && group->membership().state() == kafka::GroupState::empty;
  });
  return is_empty;
}

void GroupClients::finish() {
  if (!is_running_) return;
  for (GroupClient& client : clients_)
    client.behave();
  constexpr Milliseconds limit(120'000), period(100), stable_for(2'000);
  const BootTime deadline = world_.now() + limit;
  BootTime since = world_.now();
  while (!world_.failed() && world_.now() < since + stable_for) {
    world_.run_until(world_.now() + period);
    if (!is_stable()) since = world_.now();
    if (world_.now() > deadline) world_.violation("the group does not become stable");
  }
  is_running_ = false;
  for (GroupClient& client : clients_)
    client.disconnect();
  while (!world_.failed() && !is_empty()) {
    world_.run_until(world_.now() + period);
    if (world_.now() > deadline + limit) world_.violation("silent members stay in their group");
  }
  compare_kafka_replicas(cluster_);
}

}  // namespace warren::simulation
