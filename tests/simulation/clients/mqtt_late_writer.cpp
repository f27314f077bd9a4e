#include "tests/simulation/clients/mqtt_late_writer.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "broker/base/mqtt_slice.h"
#include "broker/catalog/mqtt/mqtt_fences.h"
#include "broker/service/retained/store_access.h"
#include "tests/support/mqtt_state.h"

namespace warren::simulation {

void MqttLateWriter::step(bool is_finishing) {
  for (Connection& connection : connections_) {
    if (!connection.is_alive() || connection.writes_at == never) continue;
    const bool is_due = connection.writes_at <= world_.now();
    // Some send DISCONNECT while their commands are still on the way.
    if ((is_due || world_.chance(30)) && !std::exchange(connection.is_closed, true))
      connection.session.lock()->close({}, [&connection] { connection.has_left = true; });
    if (is_due && connection.has_left) write(connection);
  }
  if (!is_finishing && world_.chance(100)) connect();
}

std::string MqttLateWriter::leftover() const {
  if (std::ranges::any_of(connections_, &Connection::is_alive)) return "a late writer is open";
  for (const NodeId node : cluster_.serving())
    if (!cluster_.process(node)->catalog().mqtt_fences().empty()) return "the catalog has fences";
  for (GroupId group(1); group.value <= cluster_.groups; ++group)
    if (Process* leader = cluster_.leader_of(group);
        leader != nullptr && !mqtt::sessions_of(*leader->state(group)).fences().all().empty())
      return "a group has fences";
  return "";
}

void MqttLateWriter::connect() {
  const std::vector<NodeId> nodes = cluster_.serving();
  if (nodes.empty()) return;
  Process& process = *cluster_.process(nodes[world_.draw(0, nodes.size() - 1)]);
  const std::uint64_t reactor = world_.draw(0, 1);
  if (!process.catalog(reactor).vhost_exists("/")) return;
  if (process.catalog(reactor).retained_store("/") == nullptr)
    service::declare_retained_store(process.definitions(reactor), "/", [](const Result<void>&) {});
  Connection& connection = connections_.emplace_back();
  connection.client = this;
  connection.process = &process;
  connection.reactor = reactor;
  const auto session = std::make_shared<mqtt::MqttSession>(
      mqtt::MqttPorts{process.reactor(reactor), process.groups(reactor),
                      process.definitions(reactor)},
      connection);
  process.keep(session);
  connection.session = session;
  session->open({"/", "late writer", world_.chance(300), world_.chance(500) ? 0u : 1u});
}

void MqttLateWriter::Connection::on_session_opened(Result<bool> is_present) {
  if (is_present) return client->on_opened(*this);
  has_ended = true;
  session.lock()->close({}, nullptr);
}

void MqttLateWriter::on_opened(Connection& connection) {
  const auto session = connection.session.lock();
  latest_ = std::max(latest_, session->epoch());
  connection.writes_at = world_.now() + Milliseconds(world_.draw(0, 3'000));
  connection.author = session->writer().begin_change();
  session->writer().expect_retained();
  const catalog::QueueInfo* store =
      connection.process->catalog(connection.reactor).retained_store("/");
  if (store != nullptr && session->writer().admit_retained()) connection.store = *store;
}

void MqttLateWriter::write(Connection& connection) {
  const auto session = connection.session.lock();
  connection.has_ended = true;
  connection.is_late = session->epoch() < latest_;
  if (connection.author) {
    connection.process->definitions(connection.reactor)
        .define(catalog::ChangeMqttSubscriptions{.author = connection.author},
                [this, &connection](const Result<catalog::Outcome>& outcome) {
                  if (!outcome || !connection.is_late) return;
                  ++world_.tally["late MQTT subscription change"];
                  if (!outcome->error)
                    world_.violation("a replaced connection has changed subscriptions");
                });
    // The front end submits a message in the turn that routes it, and so in the same incarnation.
    if (connection.store &&
        connection.process->incarnation() == connection.author->connection.session.incarnation)
      retain(connection);
  }
  session->end_writes();
}

// The message clears a topic that nobody sets, so it leaves the store as Retainers expects it.
void MqttLateWriter::retain(Connection& connection) {
  service::Groups& groups = connection.process->groups(connection.reactor);
  std::string slice;
  append_mqtt_slice(slice, {.retain = true, .topic = "late"});
  const Bytes bytes(std::move(slice));
  connection.key = groups.open(&connection);
  queue::Publish command;
  command.origin = {connection.key, 1};
  command.content.owner = bytes.owner();
  command.content.native = bytes.view();
  command.queues = {connection.store->id};
  command.fencing_token = connection.author->connection.token;
  groups.submit(connection.store->group, {queue::ClientCommand(command)});
}

void MqttLateWriter::Connection::on_outcomes(std::span<const queue::CommandOutcome> outcomes) {
  client->on_retained(*this, outcomes.front().outcome.code);
  process->groups(reactor).close(key, [](const Result<void>&) {});
}

// The store's group may learn of a node's death later than the session's group.
void MqttLateWriter::on_retained(const Connection& connection, queue::OutcomeCode code) {
  if (!connection.is_late) return;
  ++world_.tally["late retained message"];
  const SessionId sender = connection.author->connection.session;
  const bool is_dead = std::ranges::any_of(cluster_.serving(), [&](NodeId node) {
    const catalog::Snapshot& catalog = cluster_.process(node)->catalog();
    return catalog.index().value >= sender.incarnation.value &&
           catalog::has_incarnation_ended(catalog.node(sender.node), sender);
  });
  if (code == queue::OutcomeCode::ok && !is_dead)
    world_.violation("a replaced connection has changed a retained message");
}

}  // namespace warren::simulation
