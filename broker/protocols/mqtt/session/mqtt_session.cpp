#include "broker/protocols/mqtt/session/mqtt_session.h"

#include <utility>

#include "broker/protocols/mqtt/session/mqtt_queues.h"
#include "broker/protocols/mqtt/session/session_opener.h"
#include "broker/protocols/mqtt/state/fence_payloads.h"
#include "broker/protocols/mqtt/state/inventory_payloads.h"
#include "broker/protocols/mqtt/state/mqtt_placement.h"
#include "broker/runtime/timer.h"

namespace warren::mqtt {

namespace {

// Long enough for several elections.
constexpr Milliseconds session_verify_timeout{10'000};

}  // namespace

MqttSession::MqttSession(const MqttPorts& ports, MqttSessionSink& sink)
    : ports_(ports), sink_(sink), commands_(ports_, *this) {}

MqttSession::~MqttSession() {
  if (state_ == State::opening) how_.drops_will = true;
  if (state_ < State::left && record_.group) disconnect();
  end_writes();
}

void MqttSession::open(Open request) {
  const catalog::Snapshot& catalog = *ports_.definitions.catalog();
  record_.key = mqtt_session_key(catalog, request.vhost, request.client_id);
  record_.group = mqtt_session_group(catalog, record_.key);
  MqttOperation connect = record_.operation(MqttAction::connect);
  connect.owner_key = commands_.key();
  connect.expiry_s = request.expiry_s;
  connect.clean_start = request.clean_start;
  connect.will = std::move(request.will);
  connect.will_delay_s = request.will_delay_s;
  opener_ = std::make_unique<SessionOpener>(
      ports_, commands_, record_, [this](Result<SessionOpener::Opened> opened) {
        opener_.reset();
        if (!opened) return sink_.on_session_opened(std::unexpected(opened.error()));
        state_ = State::open;
        is_complete_ = opened->is_complete;
        for (const std::uint16_t id : opened->packet_ids.received)
          received_.insert(id);
        for (const std::uint16_t id : opened->packet_ids.delivered)
          unreleased_.edit().push_back(id);
        for (const MqttReservation& reservation : opened->packet_ids.reserved)
          reserved_.edit()[reservation.packet_id] = {reservation, true};
        sink_.on_session_opened(opened->is_present);
      });
  opener_->start(std::move(connect), std::move(request.exchange), request.arrived_at);
}

void MqttSession::close(Close how, std::function<void()> done) {
  CHECK(state_ < State::closing, "an MQTT session is closed twice");
  how_ = how;
  how_.drops_will |= state_ == State::opening;
  on_closed_ = std::move(done);
  state_ = State::closing;
  if (inbound_) inbound_->drop_incomplete();
  on_steps_finished();
}

void MqttSession::on_steps_finished() {
  const bool is_idle = (!inbound_ || inbound_->empty()) && (!outbound_ || outbound_->empty());
  if (state_ == State::closing && is_idle) disconnect();
}

// The command is resent until it is applied, or until this node's incarnation ends, which
// disconnects all its sessions.
void MqttSession::disconnect() {
  state_ = writer_.may_be_undecided() ? State::left : State::closed;
  opener_.reset();
  stop_steps();
  if (state_ == State::left)
    commands_.send_to_part(record_.group, mqtt_leave_command(disconnect_operation()), nullptr);
  else if (commands_.has_sent())
    commands_.send(record_.group, disconnect_operation(), nullptr);
  commands_.close(std::exchange(on_closed_, nullptr));
}

void MqttSession::end_writes() {
  if (state_ != State::left) return;
  state_ = State::closed;
  writer_.send_when_decided(disconnect_operation());
}

MqttOperation MqttSession::disconnect_operation() {
  MqttOperation operation{MqttAction::disconnect, record_.key};
  operation.owner_key = commands_.key();
  operation.expiry_s = how_.expiry_s;
  operation.drops_will = how_.drops_will;
  return operation;
}

void MqttSession::verify(std::function<void()> done) {
  if (state_ != State::open) return;
  commands_.send(record_.group, record_.operation(MqttAction::check),
                 if_still_owner(std::move(done)));
}

void MqttSession::record_inventory(MqttInventory subscriptions, std::function<void()> done) {
  if (state_ != State::open) return;
  const MqttSessionKey& key = record_.key;
  subscriptions.queues =
      mqtt_lasting_queues(*ports_.definitions.catalog(), key.vhost, key.client_id);
  commands_.send_to_part(record_.group,
                         mqtt_set_inventory_command(key, record_.epoch, subscriptions),
                         if_still_owner(std::move(done)));
}

RecordCommands::OnOutcome MqttSession::if_still_owner(std::function<void()> done) {
  // The callback owns the timer, so an outcome or a disconnect cancels it.
  const auto deadline = std::make_shared<runtime::Timer>(ports_.reactor);
  deadline->start(session_verify_timeout, [this] {
    if (state_ == State::open) lose(MqttSessionLoss::unavailable);
  });
  return [this, deadline, done = std::move(done)](queue::Outcome outcome) {
    if (outcome.code == queue::OutcomeCode::rejected) return lose(MqttSessionLoss::taken_over);
    if (outcome.code != queue::OutcomeCode::ok) return lose(MqttSessionLoss::unavailable);
    if (state_ == State::open) done();
  };
}

Qos2Queue::Step MqttSession::receive(std::uint16_t packet_id) {
  received_.insert(packet_id);
  ++receiving_;
  return inbound().add(MqttAction::receive, packet_id,
                       [this, packet_id](service::PublishResult result) {
                         --receiving_;
                         if (result >= service::PublishResult::refused) received_.erase(packet_id);
                         if (state_ == State::open) sink_.on_received(packet_id, result);
                       });
}

void MqttSession::release(std::uint16_t packet_id, std::function<void()> done) {
  received_.erase(packet_id);
  const auto step = inbound().add(MqttAction::release, packet_id, while_open(std::move(done)));
  inbound().complete(*step, {}, nullptr);
}

PacketIdState MqttSession::state_of(const MqttReservation& wanted) const {
  const auto found = reserved_->find(wanted.packet_id);
  if (found == reserved_->end()) return PacketIdState::free;
  if (found->second.reservation != wanted) return PacketIdState::abandoned;
  return found->second.is_committed ? PacketIdState::reserved : PacketIdState::reserving;
}

void MqttSession::reserve(const MqttReservation& wanted, std::function<void()> done) {
  reserved_.edit()[wanted.packet_id] = {wanted, false};
  auto on_commit = while_open([this, wanted, done = std::move(done)] {
    if (state_of(wanted) == PacketIdState::reserving)
      reserved_.edit()[wanted.packet_id].is_committed = true;
    done();
  });
  const auto step = outbound().add(MqttAction::reserve, wanted.packet_id, std::move(on_commit));
  step->reservation = wanted;
  outbound().complete(*step, {}, nullptr);
}

void MqttSession::end_reservation(std::uint16_t packet_id) {
  if (erase_key(reserved_, packet_id) && reserved_->empty()) reserved_.reset();
}

Qos2Queue::Step MqttSession::deliver(std::uint16_t packet_id, std::function<void()> done) {
  end_reservation(packet_id);
  return outbound().add(MqttAction::deliver, packet_id, while_open(std::move(done)));
}

void MqttSession::record_delivered(std::uint16_t packet_id, std::function<void()> done) {
  outbound().complete(*deliver(packet_id, std::move(done)), {}, nullptr);
}

void MqttSession::complete_delivery(std::uint16_t packet_id, std::function<void()> done) {
  end_reservation(packet_id);
  const auto step = outbound().add(MqttAction::complete, packet_id, while_open(std::move(done)));
  outbound().complete(*step, {}, nullptr);
}

Qos2Queue& MqttSession::created(std::unique_ptr<Qos2Queue>& steps) {
  if (steps) return *steps;
  Qos2Queue::Owner& owner = *this;
  steps = std::make_unique<Qos2Queue>(ports_.reactor, ports_.groups, record_, owner);
  if (state_ != State::open) steps->stop();
  return *steps;
}

std::function<void(service::PublishResult)> MqttSession::while_open(std::function<void()> done) {
  if (!done) return nullptr;
  return [this, done = std::move(done)](service::PublishResult) {
    if (state_ == State::open) done();
  };
}

void MqttSession::lose(MqttSessionLoss loss) {
  if (state_ == State::closing) return disconnect();
  if (state_ != State::open) return;
  state_ = State::lost;
  stop_steps();
  sink_.on_session_lost(loss);
}

void MqttSession::stop_steps() {
  if (inbound_) inbound_->stop();
  if (outbound_) outbound_->stop();
}

void MqttSession::on_outcomes(std::span<const queue::CommandOutcome> outcomes) {
  commands_.on_outcomes(outcomes);
}

// A takeover notice from MqttWorker. An AMQP client that guesses the address could send the same,
// so only the record decides, and the answer reveals nothing.
peers::ReplyStatus MqttSession::on_reply(std::uint64_t secret, const queue::Content*) {
  if (state_ == State::open && secret == record_.epoch.value && !std::exchange(is_verifying_, true))
    verify([this] { is_verifying_ = false; });
  return peers::ReplyStatus::refused;
}

void MqttSession::on_incarnation_lost() {
  if (!opener_) return lose(MqttSessionLoss::unavailable);
  opener_.reset();
  sink_.on_session_opened(fail(ReplyCode::internal_error, "this node was declared dead"));
}

void MqttSession::on_step_failed(const service::CommitResult& result) {
  if (state_ == State::closing) return on_steps_finished();
  const bool is_stale = result.refusal == queue::TransactionRefusal::stale;
  lose(is_stale ? MqttSessionLoss::taken_over : MqttSessionLoss::unavailable);
}

}  // namespace warren::mqtt
