#include "broker/protocols/mqtt/session/takeover_fence.h"

#include <algorithm>
#include <utility>

#include "broker/catalog/mqtt/mqtt_fences.h"
#include "broker/protocols/mqtt/session/fence_requests.h"

namespace warren::mqtt {

namespace {

// A connection on a healthy node closes within a few commits, and then needs no fence. One on this
// node gets longer to finish its publishes, because its node evidently does not hang.
constexpr Milliseconds takeover_grace{100}, own_node_takeover_grace{500};
constexpr Milliseconds longest_fence_pause{128};
// Longer than an election.
constexpr Milliseconds fence_request_repeat{2'000};

}  // namespace

TakeoverFence::TakeoverFence(const MqttPorts& ports, RecordCommands& commands,
                             const RecordAddress& record, Milliseconds pause,
                             std::function<void(bool)> done)
    : ports_(ports),
      commands_(commands),
      record_(record),
      done_(std::move(done)),
      began_(ports.reactor.now()),
      pause_(pause),
      timer_(ports.reactor) {
  read_replaced();
}

void TakeoverFence::read_replaced() {
  const queue_group::PartQuery query{
      mqtt_part_id, mqtt_replaced_query(record_.group, record_.key, record_.epoch)};
  ports_.groups.ask(
      record_.group, query, guard_.guard([this](const Result<std::optional<Bytes>>& answer) {
        if (!answer) return read_later();
        const auto replaced = *answer ? decode_mqtt_replaced((*answer)->view()) : std::nullopt;
        if (!replaced) return finish(false);
        on_replaced(*replaced);
      }));
}

void TakeoverFence::read_later() {
  pause_ = std::min(pause_ * 2, longest_fence_pause);
  timer_.start(pause_, [this] { read_replaced(); });
}

// The catalog's answer would wait for the lease of a hung node, so this watches the local copy.
void TakeoverFence::on_replaced(const MqttReplaced& replaced) {
  if (replaced.connections.empty()) return finish(true);
  const catalog::Snapshot& catalog = *ports_.definitions.catalog();
  if (std::ranges::all_of(replaced.connections, [&](const queue::ConnectionId& id) {
        return id.session.incarnation.value <= catalog.index().value &&
               catalog::is_fenced(catalog, id);
      }))
    return fence_store(replaced);
  const BootTime now = ports_.reactor.now();
  const BootTime due =
      requested_at_ ? *requested_at_ + fence_request_repeat : began_ + grace_for(replaced);
  if (now < due) return read_later();
  request_fences(replaced);
}

BootTime TakeoverFence::grace_for(const MqttReplaced& replaced) const {
  const bool is_here =
      std::ranges::count(replaced.connections, record_.session, &queue::ConnectionId::session) > 0;
  return is_here ? own_node_takeover_grace : takeover_grace;
}

void TakeoverFence::request_fences(const MqttReplaced& replaced) {
  const std::shared_ptr<FenceRequests> requests =
      ports_.fence_requests ? ports_.fence_requests : std::make_shared<FenceRequests>();
  for (const queue::ConnectionId& id : replaced.connections)
    requests->add({id, replaced.record});
  requested_at_ = ports_.reactor.now();
  pause_ = Milliseconds(1);
  timer_.start(requests->send_if_due(ports_.definitions, *requested_at_), [this, requests] {
    requests->send_if_due(ports_.definitions, ports_.reactor.now());
    read_later();
  });
}

// A store that is created after the fences needs no copy of them: a node that routes to it has the
// fences too.
void TakeoverFence::fence_store(const MqttReplaced& replaced) {
  const catalog::Snapshot& catalog = *ports_.definitions.catalog();
  const catalog::QueueInfo* store = catalog.retained_store(record_.key.vhost);
  if (store == nullptr) return finish(true);
  commands_.send_to_part(store->group, mqtt_fence_command(replaced.connections, catalog.index()),
                         guard_.guard([this](queue::Outcome outcome) {
                           finish(outcome.code == queue::OutcomeCode::ok);
                         }));
}

void TakeoverFence::finish(bool is_fenced) {
  std::exchange(done_, nullptr)(is_fenced);
}

}  // namespace warren::mqtt
