#include "broker/protocols/stomp/connection.h"

#include <fmt/format.h>
#include <functional>
#include <utility>

#include "broker/runtime/log.h"

namespace warren::stomp {

Connection::Connection(const Shared& shared, net::Stream stream, net::ConnectionSlot slot)
    : ClientConnection(shared, std::move(stream), std::move(slot)),
      context_{*settings_, client_, output_, std::bind_front(&Connection::report, this)},
      input_(context_, stream_),
      handshake_(context_, stream_, [this] { on_connected(); }) {}

// The receipt of an unfinished SEND cannot be sent without further input.
bool Connection::awaits_cluster() const {
  return client_.awaits_cluster() || commands_->is_busy() ||
         (commands_->has_too_many_receipts() && !input_.is_in_body());
}

// Nothing is read after DISCONNECT, so a client that then half-closes still gets its receipt.
bool Connection::is_paused() const {
  if (!closing_.is_open()) return closing_.phase() != Phase::hanging_up;
  if (!is_handshake_complete()) return handshake_.has_started();
  return !client_.work_budget().may_publish() || awaits_cluster() || output_.awaits_reader();
}

void Connection::on_input() {
  take_input();
  if (is_running() && !is_paused()) input_.reserve_head();
  was_paused_ = is_paused();
  if (was_paused_) return stream_.pause();
  stream_.read();
}

void Connection::take_input() {
  client_.work_budget().begin_input();
  for (bool has_more = true; has_more && closing_.is_open() && !is_paused();)
    has_more = input_.is_in_body() ? take_piece() : take_head();
  client_.work_budget().end_input();
  if (!closing_.is_open()) input_.discard();
}

bool Connection::take_head() {
  const Checked<const Head*> peeked = input_.peek_head();
  if (!peeked) report(peeked.error());
  if (!peeked || *peeked == nullptr) return false;
  const Head& head = **peeked;
  client_.work_budget().touch();
  if (!is_handshake_complete()) {
    on_first_frame(head);
  } else if (head.command == "DISCONNECT") {
    if (const auto id = head.find("receipt")) disconnect_receipt_.emplace(*id);
    finish();
  } else if (commands_->on_head(head)) {
    input_.take_head();
  }
  return true;
}

bool Connection::take_piece() {
  commands_->on_piece(input_.take_piece());
  return !input_.is_in_body();
}

// After an implicit connect, the same frame is read again.
void Connection::on_first_frame(const Head& head) {
  if (slot_.is_over_limit())
    return report(
        fatal("Bad CONNECT", fmt::format("node connection limit ({}) is reached", slot_.limit()))
            .error());
  if (const Checked<void> started = handshake_.start(head); !started)
    return report(started.error());
  if (head.is_connect()) input_.take_head();
}

void Connection::on_connected() {
  commands_ = std::make_unique<Commands>(context_);
  client_.work_budget().touch();
}

void Connection::on_turn_end() {
  if (commands_) commands_->on_turn_end();
  if (closing_.phase() == Phase::finishing && commands_->is_done()) {
    closing_.renew_deadline();
    commands_->close(output_.is_open());
    closing_.release();
  }
  go_on();
}

void Connection::go_on() {
  closing_.flush();
  if (closing_.is_socket_lost() && is_running()) {
    // The socket is gone. Frames that were read are still processed, unless an alarm blocks them.
    take_input();
    if (is_running() && (!is_paused() || client_.flow_control().is_alarmed())) finish();
    return;
  }
  if (!was_paused_ || is_paused()) return;
  stream_.heartbeat().on_received(now());
  on_input();
}

void Connection::tick(BootTime now) {
  if (!is_handshake_complete() || closing_.has_sent_last_frame() || !output_.is_open()) return;
  if (stream_.check_peer(now, {.heartbeats_allowed = !output_.sends_body(),
                               .throttled = !is_running() || awaits_cluster(),
                               .blocked = client_.flow_control().is_alarmed(),
                               .awaiting_reader = output_.awaits_reader()}))
    output_.send_heartbeat();
  if (!is_running() || !output_.is_open()) return;
  count_bytes();
  if (stream_.release_buffers_if_idle()) {
    input_.rest();
    output_.rest();
    commands_->rest();
  }
  if (input_.check_stall(now, !awaits_cluster()))
    return on_ended(
        {ReplyCode::resource_error,
         "the rest of a frame did not arrive in time, and other publishers need its memory"});
  if (has_stalled_output()) evict_stalled_reader();
}

// A fatal error in the middle of a large MESSAGE ends the connection without an ERROR frame.
void Connection::report(const Failure& failure) {
  if (closing_.has_sent_last_frame()) return;
  output_.send_error(failure);
  if (!failure.is_fatal) return;
  std::string_view detail = failure.detail;
  if (detail.ends_with('\n')) detail.remove_suffix(1);
  runtime::log_warning("{}: {}: {}", log_name(), failure.message, detail.substr(0, 1000));
  if (!output_.is_open()) return close();
  closing_.abort_and_hang_up();
}

// After the handshake, go_on() continues.
void Connection::on_socket_lost() {
  if (!is_handshake_complete()) close();
}

void Connection::finish() {
  closing_.finish();
  commands_->stop_deliveries();
}

void Connection::abort_channels() {
  if (commands_) commands_->close(false);
}

void Connection::on_released() {
  runtime::log_info("{}: closed", log_name());
  if (disconnect_receipt_) output_.send_receipt(*disconnect_receipt_);
  closing_.hang_up();
}

void Connection::describe(const service::ListingRequest& request,
                          service::ClientDescription& description) const {
  if (closing_.is_open())
    description.row.state = commands_ ? running_state_name() : "starting";
  else
    description.row.state = closing_state_name();
  describe_transport(request, input_.capacity(), description);
  handshake_.describe(description);
  if (commands_ && commands_->channel().is_open())
    description.channels.push_back(
        service::describe_channel(client_, commands_->channel(), channel_number, request));
}

}  // namespace warren::stomp
