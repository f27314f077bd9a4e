#include "broker/protocols/amqp10/connection.h"

#include <functional>
#include <optional>
#include <utility>
#include "broker/protocols/amqp10/links/consuming_link.h"
#include "broker/runtime/log.h"
#include "broker/service/client_description.h"

namespace warren::amqp10 {

void Connection::start(const std::shared_ptr<const Settings>& settings,
                       const std::shared_ptr<service::ReactorContext>& context,
                       protocols::Handover handover) {
  const std::string_view received = handover.received;
  const Shared shared{context, settings, handover.input_budget};
  const auto connection = std::make_shared<Connection>(shared, std::move(handover));
  connection->self_ = connection;
  connection->slot_.attach(connection);
  connection->stream_.resume(connection, received);
}

Connection::Connection(const Shared& shared, protocols::Handover handover)
    : ClientConnection(shared, std::move(handover.stream), std::move(handover.slot),
                       handover.handshake_deadline),
      input_(stream_, client_.flow_control().bodies(), settings_->stall_timeout),
      context_{*settings_, client_, output_, stream_.info(),
               std::bind_front(&Connection::fail, this)},
      handshake_(context_, stream_,
                 slot_.is_over_limit() ? std::optional(slot_.limit()) : std::nullopt),
      sessions_(context_) {
  client_.login().set_protocol(metrics::Protocol::amqp10);
}

// A link to a congested group gets no more credit, so reading can continue for the other links.
bool Connection::awaits_cluster() const {
  if (!client_.awaits_cluster()) return false;
  return client_.flow_control().is_full() ||
         context_.congested_bytes >= settings_->congested_bytes ||
         client_.context().memory()->is_full(service::Pool::pending);
}

bool Connection::is_paused() const {
  if (!is_running()) return closing_.is_open() && handshake_.is_waiting();
  return !client_.work_budget().may_publish() || awaits_cluster() || output_.awaits_reader();
}

void Connection::on_input() {
  take_input();
  if (is_running() && !is_paused()) input_.reserve_frame(handshake_.frame_max());
  was_paused_ = is_paused();
  if (was_paused_) return stream_.pause();
  stream_.read();
}

std::size_t Connection::partial_frame_bytes() const {
  return handshake_.expects_header() ? 0 : input_.partial_frame_bytes(handshake_.frame_max());
}

void Connection::take_input() {
  const auto parses = [this] {
    return closing_.is_open() || closing_.phase() == Phase::awaiting_answer;
  };
  client_.work_budget().begin_input();
  for (bool has_more = true; has_more && parses() && !is_paused();)
    has_more = handshake_.expects_header() ? take_header() : take_frame();
  client_.work_budget().end_input();
  if (!parses()) input_.discard();
}

bool Connection::take_header() {
  const std::optional<std::string_view> header = input_.next_header();
  if (!header) return false;
  if (const Checked<void> done = handshake_.on_header(*header); !done) fail(done.error());
  return true;
}

bool Connection::take_frame() {
  const Expected<std::optional<Frame>> frame = input_.next_frame(handshake_.frame_max());
  if (!frame) {
    fail(failure_of(frame.error(), Failure::Scope::connection));
    if (closing_.phase() == Phase::awaiting_answer) closing_.hang_up();
  }
  if (!frame || !*frame) return false;
  if (const Checked<void> done = on_frame(**frame); !done) fail(done.error());
  return true;
}

Checked<void> Connection::on_frame(const Frame& frame) {
  if (frame.performative.is_null()) return {};
  client_.work_budget().touch();
  const bool is_close = frame.performative.descriptor() == Descriptor::close;
  if (closing_.phase() == Phase::awaiting_answer) {
    if (is_close) closing_.hang_up();
    return {};
  }
  if (!handshake_.is_complete()) return handshake_.on_frame(frame);
  if (frame.type != FrameType::amqp)
    return connection_failure(condition::framing_error, "unexpected SASL frame");
  if (!is_close) return sessions_.on_frame(frame, handshake_.channel_max());
  if (const Expected<Close> request = decode<Close>(frame.performative); request && request->error)
    runtime::log_warning("{}: the client reports {:.100}: {:.1000}", log_name(),
                         request->error->condition, request->error->description);
  finish();
  return {};
}

void Connection::on_turn_end() {
  if (!client_.batch().awaits_room()) context_.congested_bytes = 0;
  if (closing_.phase() <= Phase::finishing) sessions_.on_turn_end();
  if (closing_.phase() == Phase::finishing && sessions_.is_released()) {
    sessions_.abort();
    closing_.release();
  }
  go_on();
}

void Connection::go_on() {
  closing_.flush();
  if (closing_.is_socket_lost() && closing_.is_open()) {
    // The socket is gone. Frames that were read are still processed, over several turns if needed.
    take_input();
    if (closing_.is_open() && client_.work_budget().may_publish()) finish();
    return;
  }
  if (!was_paused_ || is_paused()) return;
  stream_.heartbeat().on_received(now());
  on_input();
}

void Connection::on_body(ChannelNumber channel, const Bytes& bytes, bool /*last*/) {
  static_cast<ConsumingLink*>(context_.links.at(channel))->on_body(bytes);
}

void Connection::tick(BootTime now) {
  // A client that waits for the answer to its close still expects heartbeats.
  if (handshake_.is_complete() && !closing_.has_sent_last_frame()) check_peer(now);
  if (!is_running()) return;
  if (const Checked<void> owns = handshake_.check_client_id(); !owns) return fail(owns.error());
  count_bytes();
  if (stream_.release_buffers_if_idle()) sessions_.rest();
  sessions_.on_tick(now);
  if (input_.check_stall(now, !awaits_cluster()))
    return fail(
        {condition::resource_limit_exceeded,
         "the rest of a frame did not arrive in time, and other publishers need its memory"});
  if (output_.check_stall(now)) evict_stalled_reader();
}

void Connection::check_peer(BootTime now) {
  const net::BufferedStream::Conditions conditions{.heartbeats_allowed = true,
                                                   .throttled = !is_running() || awaits_cluster(),
                                                   .blocked = client_.flow_control().is_alarmed(),
                                                   .awaiting_reader = output_.awaits_reader()};
  if (!conditions.awaiting_reader &&
      stream_.heartbeat().check(now, conditions.throttled) == net::Heartbeat::Verdict::peer_gone)
    return fail({condition::resource_limit_exceeded, "no frame arrived within the idle timeout"});
  if (stream_.check_peer(now, conditions)) output_.frames().heartbeat();
}

void Connection::on_closing() {
  client_.begin_close();
  handshake_.release_client_id();
  input_.release_frame();
}

// A client that waits for the answer to its close gets the error too: its last frames may have had
// no effect.
void Connection::fail(const Failure& why) {
  if (closing_.has_sent_last_frame()) return;
  const AmqpError error = wire_error(why);
  runtime::log_warning("{}: {}: {}", log_name(), error.condition, error.description);
  if (!output_.is_open()) return close();
  const bool sends_close = handshake_.prepare_close();
  if (sends_close && closing_.is_open())
    closing_.abort_and_await_answer(settings_->disconnect_grace);
  else
    closing_.abort_and_hang_up();
  if (sends_close) output_.frames().write(0, Close{error});
}

void Connection::finish() {
  closing_.finish();
  sessions_.finish();
}

void Connection::on_released() {
  runtime::log_info("{}: closed", log_name());
  output_.frames().write(0, Close{});
  closing_.drain();
}

std::string_view Connection::state_name() const {
  if (!closing_.is_open()) return closing_state_name();
  return is_running() ? running_state_name() : handshake_.step_name();
}

void Connection::describe(const service::ListingRequest& request,
                          service::ClientDescription& description) const {
  inspect::Connection& row = description.row;
  row.protocol = inspect::amqp10_protocol;
  row.state = state_name();
  describe_transport(request, input_.capacity(), description);
  handshake_.describe(description);
  sessions_.describe(request, description);
}

}  // namespace warren::amqp10
