#include "broker/protocols/amqp091/connection.h"

#include <algorithm>
#include <functional>
#include <optional>
#include <utility>
#include <variant>
#include "broker/runtime/log.h"
#include "broker/service/client_description.h"

namespace warren::amqp091 {

namespace {

// How long a connection still reports that it was blocked, as in RabbitMQ.
constexpr Milliseconds flow_shown{5000};

Error out_of_place(const amqp::Frame& frame) {
  return {ReplyCode::unexpected_frame,
          amqp::frame_text(static_cast<std::uint8_t>(frame.type), frame.payload)};
}

// The fifth byte selects plain AMQP 1.0, its TLS layer or its SASL layer.
bool is_amqp10_header(std::string_view start) {
  return start.starts_with(std::string_view("AMQP\0\1", 6)) || start.starts_with("AMQP\2") ||
         start.starts_with("AMQP\3");
}

}  // namespace

Connection::Connection(const Shared& shared, net::Stream stream, net::ConnectionSlot slot,
                       SharedTakeOver start_amqp10)
    : ClientConnection(shared, std::move(stream), std::move(slot)),
      context_(shared.context),
      start_amqp10_(std::move(start_amqp10)),
      input_(stream_.input(), settings_->initial_frame_max),
      handshake_(*settings_, client_, {stream_, input_, output_},
                 slot_.is_over_limit() ? std::optional(slot_.limit()) : std::nullopt,
                 std::bind_front(&Connection::on_handshake_error, this)),
      channels_(client_, handshake_, output_, std::bind_front(&Connection::fail, this)),
      body_stall_(settings_->stall_timeout, least_body_progress) {}

bool Connection::awaits_cluster() const {
  return client_.awaits_cluster() || channels_.backlog_bytes() >= settings_->backlog_bytes;
}

bool Connection::is_paused() const {
  if (handshake_.is_waiting()) return closing_.is_open();
  if (!is_running()) return false;
  return !client_.work_budget().may_publish() || awaits_cluster() || output_.awaits_reader();
}

// During an alarm, a publisher's frames are buffered as far as they fit, so that a close behind
// them is found. A closing client sends nothing more, so those frames are processed and its close
// is answered.
void Connection::on_input() {
  service::FlowControl& flow_control = client_.flow_control();
  take_frames();
  if (flow_control.is_alarmed() && input_.finds_close()) {
    flow_control.let_leave();
    take_frames();
  }
  reserve_frame();
  stalled_ = is_paused();
  if (!stalled_) return stream_.read();
  stream_.pause();
  if (!flow_control.is_alarmed()) {
    if (awaits_cluster()) held_up_at_ = now();
  } else if (!output_.awaits_reader() && input_.buffer().can_take_more()) {
    stream_.read();
  }
}

// Beyond the reactor's bound for input buffers, a large frame waits for memory as a body does.
void Connection::reserve_frame() {
  if (frame_bytes_ > 0 || !input_.buffer().is_scarce() || !is_running() || is_paused()) return;
  frame_bytes_ = input_.partial_frame_bytes();
  client_.flow_control().bodies().reserve(frame_bytes_, service::Pool::small_bodies);
}

void Connection::take_header() {
  switch (amqp::match_protocol_header(input_.unread())) {
    case amqp::HeaderMatch::incomplete:
      return;
    case amqp::HeaderMatch::refused:
      if (*start_amqp10_ && is_amqp10_header(input_.unread())) return hand_over();
      output_.protocol_header();
      return closing_.hang_up();
    case amqp::HeaderMatch::accepted:
      input_.skip(amqp::protocol_header.size());
      return handshake_.start();
  }
}

void Connection::hand_over() {
  (*start_amqp10_)(context_, {stream_.release(), std::move(slot_), input_.unread(), input_budget_,
                              closing_.deadline()});
  close();
}

void Connection::take_frames() {
  const auto awaits_header = [this] {
    return closing_.is_open() && handshake_.step() == Handshake::Step::header;
  };
  if (awaits_header()) take_header();
  if (awaits_header()) return;
  client_.work_budget().begin_input();
  while (!deaf_ && closing_.phase() < Phase::draining && !is_paused()) {
    const Result<std::optional<amqp::Frame>> frame = input_.next_frame();
    deaf_ = !frame;
    if (!frame && closing_.is_open()) fail(ChannelNumber{0}, frame.error(), {});
    if (!frame || !*frame) break;
    if (frame_bytes_ > 0) client_.flow_control().bodies().release(std::exchange(frame_bytes_, 0));
    on_frame(**frame);
  }
  client_.work_budget().end_input();
  if (deaf_ || closing_.phase() >= Phase::draining) input_.skip(input_.unread().size());
}

void Connection::on_frame(const amqp::Frame& frame) {
  const bool is_ours = frame.channel == ChannelNumber{0} && frame.type == amqp::FrameType::method;
  if (!closing_.is_open()) {
    if (is_ours && closing_.phase() == Phase::awaiting_answer) on_closing_method(frame.payload);
  } else if (frame.type == amqp::FrameType::heartbeat) {
    if (const auto good = amqp::check_heartbeat(frame); !good)
      fail(frame.channel, good.error(), {});
  } else if (is_ours) {
    on_method(frame.payload);
  } else if (frame.channel != ChannelNumber{0} && is_running()) {
    channels_.on_frame(frame);
  } else {
    fail(frame.channel, out_of_place(frame), {});
  }
}

void Connection::on_method(std::string_view payload) {
  const Result<amqp::Method> method = amqp::decode_method(payload);
  if (!method) return fail(ChannelNumber{0}, method.error(), amqp::peek_method(payload));
  if (std::holds_alternative<amqp::ConnectionClose>(*method)) return finish();
  if (const Result<void> done = handshake_.on_method(*method); !done)
    on_handshake_error(done.error(), amqp::info_of(*method));
}

void Connection::on_handshake_error(const Error& error, const amqp::MethodInfo& method) {
  if (handshake_.step() != Handshake::Step::denied) return fail(ChannelNumber{0}, error, method);
  if (handshake_.peer_can().authentication_failure_close) return on_ended(error);
  close();
}

void Connection::on_turn_end() {
  channels_.write_confirms();
  tell_blocked();
  go_on();
}

void Connection::go_on() {
  channels_.run_backlogs();
  closing_.flush();
  if (closing_.is_socket_lost() && closing_.is_open()) {
    // The socket broke while frames were waiting. Process them, unless something other than the
    // work budget blocks them.
    take_frames();
    if (closing_.is_open() && client_.work_budget().may_publish()) finish();
    return;
  }
  if (!stalled_ || is_paused()) return;
  stream_.heartbeat().on_received(now());
  on_input();
}

// RabbitMQ never repeats connection.blocked, and its clients pair it with connection.unblocked. So
// a new reason goes only to a client that has asked for it, as shovels do.
void Connection::tell_blocked() {
  if (!handshake_.peer_can().connection_blocked || !is_running()) return;
  const std::string_view reason = client_.flow_control().blocked_by();
  if (reason == blocked_reason_) return;
  if (reason.empty())
    output_.method(ChannelNumber{0}, amqp::ConnectionUnblocked{});
  else if (blocked_reason_.empty() || handshake_.peer_can().blocked_updates)
    output_.method(ChannelNumber{0}, amqp::ConnectionBlocked{std::string(reason)});
  blocked_reason_ = reason;
}

void Connection::on_body(ChannelNumber channel, const Bytes& bytes, bool last) {
  output_.bodies().add(channel, bytes, last);
  output_.mark_delivered();
}

void Connection::tick(BootTime now) {
  const bool running = is_running();
  if (running) count_bytes();
  if (running && stream_.release_buffers_if_idle()) channels_.rest();
  if (stream_.check_peer(now, {.heartbeats_allowed = running,
                               .throttled = running && awaits_cluster(),
                               .blocked = client_.flow_control().is_alarmed(),
                               .awaiting_reader = output_.awaits_reader()}))
    output_.heartbeat();
  if (is_running()) close_if_stalled(now);
}

// Only while other clients need the memory that this one holds. The connection's own watch is for a
// large frame, which may belong to no message.
bool Connection::is_input_stalled(BootTime now) {
  if (!client_.flow_control().bodies().is_excessive() || awaits_cluster()) {
    body_stall_.reset();
    channels_.reset_stalls();
    return false;
  }
  body_stall_.look(now, stream_.counters().received_bytes);
  const std::string_view partial_frame = input_.partial_frame_bytes() > 0 ? input_.unread() : "";
  return body_stall_.is_stalled() || channels_.has_stalled_body(now, partial_frame);
}

void Connection::close_if_stalled(BootTime now) {
  if (is_input_stalled(now))
    return on_ended({ReplyCode::resource_error,
                     "the rest of a message did not arrive in time, and other publishers need its "
                     "memory"});
  if (has_stalled_output()) evict_stalled_reader();
}

// Large bodies are not sent in any closing state.
void Connection::on_closing() {
  client_.begin_close();
  client_.flow_control().bodies().release(std::exchange(frame_bytes_, 0));
  output_.bodies().clear();
}

// A client that waits for close-ok gets the error instead: its last frames were not carried out.
void Connection::fail(ChannelNumber channel, const Error& error, const amqp::MethodInfo& method) {
  const bool awaits_close_ok = !closing_.has_sent_last_frame() && output_.is_open();
  if (!closing_.is_open() && !awaits_close_ok) return channels_.abort();
  runtime::log_warning("{}, channel {}: {}{}{}", log_name(), channel.value, method.name,
                       method.name.empty() ? "" : ": ", error.wire_text());
  output_.method(ChannelNumber{0},
                 amqp::ConnectionClose{static_cast<std::uint16_t>(error.code), error.wire_text(),
                                       method.class_id, method.method_id});
  Milliseconds timeout = settings_->close_timeout;
  if (const Milliseconds beat = stream_.heartbeat().interval(); beat > Milliseconds{0})
    timeout = std::min(timeout, beat);
  closing_.abort_and_await_answer(deaf_ ? settings_->disconnect_grace : timeout);
}

void Connection::on_closing_method(std::string_view payload) {
  const std::uint32_t key = amqp::peek_method(payload).key();
  if (key == amqp::ConnectionClose::info.key())
    output_.method(ChannelNumber{0}, amqp::ConnectionCloseOk{});
  else if (key != amqp::ConnectionCloseOk::info.key())
    return;
  closing_.hang_up();
}

// The socket has ended without a close. The frames that were read are still done: a publisher that
// needs no confirm may send and go.
void Connection::on_socket_lost() {
  if (closing_.is_open() && !stalled_) finish();
}

void Connection::finish() {
  closing_.finish();
  channels_.finish([this] { closing_.release(); });
}

void Connection::on_released() {
  channels_.abort();
  runtime::log_info("{}: closed", log_name());
  output_.method(ChannelNumber{0}, amqp::ConnectionCloseOk{});
  closing_.drain();
}

std::string_view Connection::state_name() const {
  if (!closing_.is_open()) return closing_state_name();
  if (!is_running()) return handshake_.step_name();
  if (!blocked_reason_.empty() || client_.flow_control().is_alarmed()) return "blocked";
  if (!context_->alarm().empty()) return "blocking";
  const bool held_up = held_up_at_ > BootTime{0} && now() - held_up_at_ < flow_shown;
  return held_up ? "flow" : "running";
}

void Connection::describe(const service::ListingRequest& request,
                          service::ClientDescription& description) const {
  inspect::Connection& row = description.row;
  row.protocol = "AMQP 0-9-1";
  row.state = state_name();
  describe_transport(request, input_.buffer().capacity(), description);
  handshake_.describe(description);
  description.channels = channels_.describe(request);
}

}  // namespace warren::amqp091
