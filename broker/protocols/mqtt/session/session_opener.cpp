#include "broker/protocols/mqtt/session/session_opener.h"

#include <algorithm>
#include <utility>

#include "broker/catalog/level_6.h"
#include "broker/protocols/mqtt/session/imported_session.h"
#include "broker/protocols/mqtt/session/mqtt_queues.h"
#include "broker/protocols/mqtt/state/fence_payloads.h"
#include "broker/protocols/mqtt/state/inventory_payloads.h"
#include "broker/protocols/mqtt/state/packet_id_query.h"
#include "broker/protocols/mqtt/state/session_queries.h"

namespace warren::mqtt {

namespace {

// Long enough for an election and the recovery of the previous connection's last transaction.
constexpr Milliseconds session_open_timeout{15'000};
constexpr Milliseconds longest_open_retry{250};
// Covers the errors of the kernel's age of a CONNECT, and of the group's time after a failover.
constexpr Milliseconds connect_age_margin{250};
// A leader that is always slower than the margin must not keep a client out.
constexpr int most_slow_answers = 4;

Error error_of_open(queue::Outcome outcome) {
  if (outcome.code != queue::OutcomeCode::rejected)
    return {ReplyCode::internal_error, "this node is not a member of the cluster now"};
  if (outcome.value == std::to_underlying(MqttRefusal::quota))
    return {ReplyCode::resource_error, "the limit on MQTT sessions or their wills is reached"};
  return {ReplyCode::resource_locked, "another connection has taken over the MQTT session"};
}

}  // namespace

SessionOpener::SessionOpener(const MqttPorts& ports, RecordCommands& commands,
                             RecordAddress& record, Done<Opened> done)
    : ports_(ports),
      commands_(commands),
      record_(record),
      done_(std::move(done)),
      deadline_(ports.reactor),
      retry_(ports.reactor) {}

void SessionOpener::start(MqttOperation connect, std::string exchange,
                          std::optional<BootTime> arrived_at) {
  deadline_.start(session_open_timeout,
                  [this] { finish(fail(ReplyCode::internal_error, timeout_reason())); });
  connect_ = std::move(connect);
  exchange_ = std::move(exchange);
  arrived_at_ = arrived_at;
  if (ports_.groups.writable(record_.group)) return send_connect();
  ports_.groups.when_writable(record_.group, guard_.guard([this] { send_connect(); }));
}

// A connect cannot be withdrawn. If a node that is cut off queued it, it would later take the
// session from the connection that the client has made elsewhere.
void SessionOpener::send_connect() {
  const service::Definitions& definitions = ports_.definitions;
  const catalog::NodeInfo* self = definitions.catalog()->node(definitions.self());
  if (!definitions.may_route() || self == nullptr)
    return retry_.start(longest_open_retry, [this] { send_connect(); });
  record_.session = {self->id, self->incarnation};
  // This shares the commit of the connect.
  if (!connect_.clean_start)
    commands_.send_to_part(
        record_.group, mqtt_read_inventory_command(record_.key),
        guard_.guard([this](queue::Outcome outcome) { recorded_checksum_ = outcome.value; }));
  const bool ends_session = connect_.clean_start || connect_.expiry_s == 0u;
  if (!ends_session || !definitions.catalog()->allows(catalog::level_6))
    return send(std::exchange(connect_, {}));
  sent_at_ = ports_.reactor.now();
  commands_.send_to_part(
      record_.group, mqtt_guarded_connect_command(connect_),
      guard_.guard([this](queue::Outcome outcome) { on_guarded_connect(outcome); }));
}

void SessionOpener::on_guarded_connect(queue::Outcome outcome) {
  if (outcome.code != queue::OutcomeCode::in_use) {
    connect_ = {};
    return on_status(outcome);
  }
  end_unless_later(MqttEpoch(outcome.value));
}

// The repeated connect ends only that session, however late it is applied. The delay is measured
// before the query, so a slow answer cannot make an older session look like a later one. It can
// make a later one look older, so the query is then repeated.
void SessionOpener::end_unless_later(MqttEpoch existing) {
  const auto end = [this, existing] {
    connect_.epoch = existing;
    send_connect();
  };
  const BootTime asked_at = ports_.reactor.now();
  const BootTime delay = arrived_at_ ? asked_at - *arrived_at_ : BootTime(0);
  if (delay <= connect_age_margin) return end();
  const queue_group::PartQuery query{
      mqtt_part_id,
      mqtt_recent_use_query(record_.key, existing,
                            std::chrono::floor<Milliseconds>(delay - connect_age_margin))};
  ports_.groups.ask(
      record_.group, query,
      guard_.guard([this, end, existing, asked_at](const Result<std::optional<Bytes>>& answer) {
        const auto is_later =
            answer && *answer ? decode_mqtt_recent_use((*answer)->view()) : std::nullopt;
        if (!is_later) return retry_.start(longest_open_retry, [this] { send_connect(); });
        if (!*is_later && ports_.reactor.now() - asked_at > connect_age_margin &&
            ++slow_answers_ < most_slow_answers)
          return end_unless_later(existing);
        if (!*is_later) return end();
        finish(fail(ReplyCode::internal_error,
                    "this CONNECT was delayed, and would end the MQTT session of a later "
                    "connection with the same client id: connect again"));
      }));
}

void SessionOpener::send(const MqttOperation& operation) {
  sent_at_ = ports_.reactor.now();
  commands_.send(record_.group, operation,
                 guard_.guard([this](queue::Outcome outcome) { on_status(outcome); }));
}

void SessionOpener::on_status(queue::Outcome outcome) {
  if (outcome.code != queue::OutcomeCode::ok)
    return finish(std::unexpected(error_of_open(outcome)));
  commit_time_ = std::clamp(std::chrono::ceil<Milliseconds>(ports_.reactor.now() - sent_at_),
                            Milliseconds(1), longest_open_retry);
  status_ = MqttStatus::from_value(outcome.value);
  if (!record_.epoch) had_record_ = status_.had_record;
  record_.epoch = status_.epoch;
  advance();
}

void SessionOpener::advance() {
  // The new connection's messages must not overtake the previous one's will or messages. A will
  // takes two commits or more, so earlier checks would only add to the load that delays it.
  if (status_.is_busy) return check_later(2 * commit_time_);
  // Without the lease, this node's catalog may lack the session's queues.
  if (!ports_.definitions.may_route()) return check_later();
  if (status_.has_replaced && !are_replaced_fenced_) return fence_replaced();
  if (auto cleanup = next_import_cleanup(*ports_.definitions.catalog(), record_.key.vhost,
                                         record_.key.client_id))
    return ports_.definitions.define(
        *std::move(cleanup),
        guard_.guard([this](const Result<catalog::Outcome>&) { check_later(); }));
  if (status_.must_discard)
    return commands_.discard_queues(record_, guard_.guard([this](bool succeeded) {
      if (!succeeded) return check_later();
      finish(Opened());
    }));
  resume();
}

void SessionOpener::resume() {
  const MqttInventory found = mqtt_inventory_in(*ports_.definitions.catalog(), record_.key.vhost,
                                                record_.key.client_id, exchange_);
  if (recorded_checksum_ && *recorded_checksum_ != found.checksum()) return adopt(found);
  // Imported definitions have a session's queues, but not its record.
  const Opened opened{.is_present = had_record_ || found != MqttInventory(),
                      .is_complete = had_record_ ? !has_lost_parts_ : found.subscriptions > 0};
  if (!status_.has_packet_ids) return finish(opened);
  ports_.groups.ask(record_.group, packet_id_query(record_.key, record_.epoch),
                    guard_.guard([this, opened](const Result<std::optional<Bytes>>& answer) {
                      auto ids = answer && *answer ? decode_packet_id_answer((*answer)->view())
                                                   : std::nullopt;
                      if (!ids) return check_later();
                      finish(Opened{true, opened.is_complete, *std::move(ids)});
                    }));
}

void SessionOpener::adopt(const MqttInventory& found) {
  recorded_checksum_.reset();
  commands_.send_to_part(record_.group,
                         mqtt_adopt_inventory_command(record_.key, record_.epoch, found),
                         guard_.guard([this](queue::Outcome outcome) {
                           if (outcome.code != queue::OutcomeCode::ok)
                             return finish(std::unexpected(error_of_open(outcome)));
                           has_lost_parts_ = outcome.value == 0;
                           advance();
                         }));
}

// If the fence fails, the record tells why.
void SessionOpener::fence_replaced() {
  fence_ = std::make_unique<TakeoverFence>(ports_, commands_, record_, commit_time_,
                                           [this](bool is_fenced) {
                                             fence_.reset();
                                             are_replaced_fenced_ = is_fenced;
                                             if (!is_fenced) return check_later();
                                             advance();
                                           });
}

const char* SessionOpener::timeout_reason() const {
  if (status_.is_busy) return "the previous connection's will or messages were not stored in time";
  if (fence_)
    return "the previous connection was not fenced in time: the catalog and the group of the "
           "retained messages must have a quorum";
  return "the cluster did not open the MQTT session in time";
}

void SessionOpener::check_later(Milliseconds shortest_delay) {
  retry_delay_ = std::min(retry_delay_ * 2, longest_open_retry);
  retry_.start(std::max(retry_delay_, shortest_delay),
               [this] { send(record_.operation(MqttAction::check)); });
}

void SessionOpener::finish(Result<Opened> result) {
  std::exchange(done_, nullptr)(std::move(result));
}

}  // namespace warren::mqtt
