#include "broker/protocols/stream_protocol/connection.h"

#include <fmt/format.h>

#include <functional>
#include <utility>

#include "broker/inspect/log/log_rows.h"
#include "broker/runtime/log.h"

namespace warren::stream_protocol {

Connection::Connection(const Shared& shared, net::Stream stream, net::ConnectionSlot slot)
    : ClientConnection(shared, std::move(stream), std::move(slot)),
      context_{.settings = *settings_,
               .client = client_,
               .output = output_,
               .fail = std::bind_front(&Connection::fail, this),
               .drop_stream = [this](const std::string& name) { session_->drop_stream(name); },
               .is_tls = stream_.info().tls != nullptr},
      input_(context_, stream_),
      handshake_(context_, stream_,
                 slot_.is_over_limit() ? std::optional(slot_.limit()) : std::nullopt,
                 [this] { on_admitted(); }) {
  client_.login().set_protocol(metrics::Protocol::stream);
}

// New credentials may grant less, which the session checks at each tick.
void Connection::on_admitted() {
  if (session_)
    session_->on_tick(now());
  else
    session_ = std::make_unique<Session>(context_);
}

bool Connection::awaits_cluster() const {
  return session_->is_busy();
}

// Its publishes wait for the end of an alarm, and there is no room for more.
bool Connection::is_blocked() const {
  return is_running() && !client_.context().alarm().empty() &&
         !client_.flow_control().blocked_by().empty() && awaits_cluster();
}

// Nothing is read after Close, so a client that then half-closes still gets its response.
bool Connection::is_paused() const {
  if (!closing_.is_open()) return closing_.phase() != Phase::hanging_up;
  if (handshake_.is_waiting() || output_.awaits_reader()) return true;
  return is_handshake_complete() && (!client_.work_budget().may_publish() || awaits_cluster());
}

void Connection::on_input() {
  take_input();
  if (is_running() && !is_paused()) input_.reserve();
  was_paused_ = is_paused();
  if (was_paused_) return stream_.pause();
  stream_.read();
}

void Connection::take_input() {
  client_.work_budget().begin_input();
  while (closing_.is_open() && !is_paused()) {
    const std::optional<Frame> frame = input_.peek();
    if (!frame) break;
    client_.work_budget().touch();
    const Session::Verdict verdict = on_frame(*frame);
    if (verdict == Session::Verdict::taken) input_.take();
    if (verdict == Session::Verdict::malformed)
      fail(Code::unknown_frame,
           fmt::format(
               "a frame with key {:#06x} and version {} is malformed, unknown or out of order",
               std::to_underlying(frame->key), frame->version));
  }
  if (session_ && !closing_.has_sent_last_frame()) session_->end_input();
  client_.work_budget().end_input();
  if (!closing_.is_open()) input_.discard();
}

Session::Verdict Connection::on_frame(const Frame& frame) {
  const auto verdict = [](bool is_valid) {
    return is_valid ? Session::Verdict::taken : Session::Verdict::malformed;
  };
  if (frame.key == Heartbeat::key) return verdict(decode<Heartbeat>(frame).has_value());
  if (!session_ || frame.key == SaslAuthenticate::key) return verdict(handshake_.on_frame(frame));
  if (frame.key != Close::key) return session_->on_frame(frame);
  const std::optional<Close> command = decode<Close>(frame);
  if (!command) return verdict(false);
  close_correlation_ = command->correlation;
  finish();
  return verdict(true);
}

void Connection::go_on() {
  if (session_ && !closing_.has_sent_last_frame()) session_->go_on();
  if (closing_.phase() == Phase::finishing && session_->is_done()) {
    closing_.renew_deadline();
    session_->abort();
    closing_.release();
  }
  closing_.flush();
  // Some clients keep a half-closed socket open, and the connection would still be listed.
  if (is_ended_ && output_.size() == 0) return close();
  if (closing_.is_socket_lost() && is_running()) {
    // The socket is gone. Frames that were read are still processed, unless an alarm blocks them.
    take_input();
    if (is_running() && (!is_paused() || is_blocked())) finish();
    return;
  }
  if (!was_paused_ || is_paused()) return;
  stream_.heartbeat().on_received(now());
  on_input();
}

void Connection::tick(BootTime now) {
  if (!is_handshake_complete() || closing_.has_sent_last_frame()) return;
  session_->on_tick(now);
  if (closing_.has_sent_last_frame() || !output_.is_open()) return;
  if (stream_.check_peer(now,
                         {.heartbeats_allowed = !output_.is_in_chunk(),
                          .throttled = !is_running() || awaits_cluster() || handshake_.is_waiting(),
                          .blocked = is_blocked(),
                          .awaiting_reader = output_.awaits_reader()}))
    output_.send(Heartbeat{});
  if (!is_running() || !output_.is_open()) return;
  count_bytes();
  if (stream_.release_buffers_if_idle()) output_.rest();
  if (input_.check_stall(now, !awaits_cluster()))
    return fail(Code::internal_error,
                "the rest of a frame did not arrive in time, and other publishers need its memory");
  if (has_stalled_output()) evict_stalled_reader();
}

void Connection::on_ended(const Error& why) {
  is_ended_ |= !closing_.has_sent_last_frame();
  fail(Code::internal_error, why.text);
}

// Clients reconnect after a lost connection, but not after a Close. So only a client that would
// repeat its error gets one, as on RabbitMQ.
void Connection::fail(Code code, const std::string& reason) {
  if (closing_.has_sent_last_frame()) return;
  runtime::log_warning("{}: closed: {}", log_name(), reason);
  if (!output_.is_open()) return close();
  if (code == Code::unknown_frame || code == Code::frame_too_large)
    output_.send(Close{1, code, reason});
  closing_.abort_and_hang_up();
}

// After the handshake, go_on() continues.
void Connection::on_socket_lost() {
  if (!is_handshake_complete()) close();
}

void Connection::finish() {
  closing_.finish();
  session_->finish();
}

void Connection::abort_channels() {
  handshake_.cancel();
  if (session_) session_->abort();
}

void Connection::on_released() {
  runtime::log_info("{}: closed", log_name());
  if (close_correlation_) output_.respond(Key::close, *close_correlation_, Code::ok);
  closing_.hang_up();
}

void Connection::describe(const service::ListingRequest& listing,
                          service::ClientDescription& description) const {
  description.row.protocol = inspect::log_client_protocol;
  if (closing_.is_open())
    description.row.state = session_ ? running_state_name() : "starting";
  else
    description.row.state = closing_state_name();
  describe_transport(listing, input_.capacity(), description);
  handshake_.describe(description);
  if (is_running()) session_->describe(listing, description);
}

}  // namespace warren::stream_protocol
