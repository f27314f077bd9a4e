#include "broker/migration/mqtt/session_source.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "broker/protocols/mqtt/codec/topic.h"
#include "broker/runtime/system_clock.h"

namespace warren::migration {

namespace {

// Messages that have expired are counted, but not delivered.
constexpr std::chrono::seconds missing_delivery_wait{2};
// For a session whose QoS 0 messages never pause.
constexpr std::chrono::seconds longest_leave{10};

// RabbitMQ gives the session the interval of each CONNECT, so it must be the one that it has.
std::uint32_t session_expiry_of(const Queue& queue) {
  return static_cast<std::uint32_t>(
      std::clamp<std::uint64_t>(queue.expires_ms.value_or(UINT64_MAX) / 1000, 1, UINT32_MAX));
}

}  // namespace

SessionSource::SessionSource(std::shared_ptr<shovel::AsyncEvent> event,
                             std::shared_ptr<shovel::Allowance> allowance, const Queue& queue,
                             std::uint64_t expected)
    : TransferEnd(std::move(event)),
      allowance_(std::move(allowance)),
      exchange_(queue.session->exchange),
      expected_(expected),
      connection_(std::make_shared<MqttConnection>(
          event_->executor(), queue.session->client_id, session_expiry_of(queue),
          MqttConnection::Handlers{
              .on_publish = std::bind_front(&SessionSource::on_publish, this),
              .on_other_packet =
                  [this](const mqtt::Packet& packet) {
                    awaits_pong_ &= packet.type != mqtt::PacketType::pingresp;
                  },
              .on_read = [this] { event_->notify(); },
              .on_closed = std::bind_front(&SessionSource::on_closed, this)})) {}

boost::asio::awaitable<Outcome<>> SessionSource::reopen() {
  if (!is_connected()) co_return std::unexpected(inbox_.error);
  if (phase_ == Phase::connecting) phase_ = Phase::reading;
  last_activity_ = shovel::Clock::now();
  connection_->flush();
  co_return Outcome<>();
}

void SessionSource::on_closed(const std::string& reason) {
  if (phase_ == Phase::connecting && arrived_ == 0) return close(reason);
  phase_ = Phase::ended;
  event_->notify();
}

bool SessionSource::on_publish(const mqtt::Publish& publish) {
  last_activity_ = shovel::Clock::now();
  if (discards_deliveries_ || (phase_ == Phase::leaving && publish.qos > 0)) return true;
  std::string key;
  mqtt::to_routing_key(publish.topic, false, key);
  const auto converted = converter_.convert(
      publish, {.exchange = exchange_, .routing_key = key, .now_ms = runtime::wall_ms_now()});
  if (!converted) {
    inbox_.problem = fmt::format("the next message cannot be read: {}", converted.error().text);
    return false;
  }
  auto admission = allowance_->admit(converted->raw_properties.size() + converted->native.size(),
                                     publish.payload.size());
  if (!admission) return false;
  inbox_.messages.push_back({.tag = ++arrived_,
                             .redelivered = publish.duplicate,
                             .exchange = exchange_,
                             .routing_key = key,
                             .properties = std::string(converted->raw_properties),
                             .body = Bytes::copy_of(publish.payload),
                             .charge = std::move(admission->charge),
                             .native = std::string(converted->native)});
  if (publish.qos > 0) unacknowledged_.push_back({arrived_, publish.packet_id});
  return true;
}

void SessionSource::for_each_body(const std::function<void(shovel::Body&)>& visit) {
  for (Message& message : inbox_.messages)
    visit(message.body);
}

bool SessionSource::cancel() {
  unacknowledged_.clear();
  if (phase_ == Phase::reading) {
    phase_ = Phase::leaving;
    leave_by_ = shovel::Clock::now() + longest_leave;
  }
  return false;
}

void SessionSource::acknowledge_through(const Message& last, std::uint64_t) {
  while (!unacknowledged_.empty() && unacknowledged_.front().tag <= last.tag)
    acknowledge(unacknowledged_.front().tag);
}

void SessionSource::acknowledge(std::uint64_t tag) {
  const auto found = std::ranges::find(unacknowledged_, tag, &Unacknowledged::tag);
  if (found == unacknowledged_.end()) return;
  connection_->send(mqtt::Ack{mqtt::PacketType::puback, found->packet_id});
  unacknowledged_.erase(found);
  last_activity_ = shovel::Clock::now();
  // The engine acknowledges after it has asked is_drained(), and then waits for an event.
  if (unacknowledged_.empty()) leave_when_quiet();
}

void SessionSource::discard_deliveries() {
  discards_deliveries_ = true;
  inbox_.messages.clear();
  inbox_.problem.clear();
}

bool SessionSource::is_drained() {
  leave_when_quiet();
  if (phase_ == Phase::leaving && unacknowledged_.empty() &&
      shovel::Clock::now() > last_activity_ + reply_timeout)
    time_out();
  return phase_ == Phase::ended;
}

// A QoS 0 message that the broker is about to send is lost with the connection. Disconnect only
// when none has come between a ping and its answer, and read on until the broker closes.
void SessionSource::leave_when_quiet() {
  const shovel::Clock::time_point now = shovel::Clock::now();
  const bool is_silent = unacknowledged_.empty() && now > last_activity_ + missing_delivery_wait;
  if (phase_ == Phase::reading && (arrived_ >= expected_ || is_silent)) {
    phase_ = Phase::leaving;
    leave_by_ = now + longest_leave;
  }
  if (phase_ != Phase::leaving || !unacknowledged_.empty() || awaits_pong_ ||
      connection_->state() != MqttConnection::State::open)
    return;
  if (std::exchange(arrived_at_ping_, arrived_) == arrived_ || now > leave_by_)
    return connection_->begin_close();
  awaits_pong_ = true;
  connection_->ping();
}

boost::asio::awaitable<Outcome<>> SessionSource::select_confirms() {
  co_return fault("an MQTT session is not a destination");
}

std::uint64_t SessionSource::publish(const Message&, bool) {
  CHECK(!is_congested(), "a publish to an MQTT session");
  return 0;
}

}  // namespace warren::migration
