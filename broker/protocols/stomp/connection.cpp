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
      handshake_(context_, stream_, [this] { on_connected(); }),
      deadline_(now() + settings_->handshake_timeout) {}

// The receipt of an unfinished SEND cannot be sent without further input.
bool Connection::awaits_cluster() const {
  return client_.awaits_cluster() || commands_->is_busy() ||
         (commands_->has_too_many_receipts() && !input_.is_in_body());
}

// Nothing is read after DISCONNECT, so a client that then half-closes still gets its receipt.
bool Connection::is_paused() const {
  if (state_ == State::connecting) return handshake_.has_started();
  if (state_ != State::running) return state_ != State::hanging_up;
  return !client_.work_budget().may_publish() || awaits_cluster() || output_.awaits_reader();
}

void Connection::on_input() {
  take_input();
  if (state_ == State::running && !is_paused()) input_.reserve_head();
  was_paused_ = is_paused();
  if (was_paused_) return stream_.pause();
  stream_.read();
}

void Connection::take_input() {
  client_.work_budget().begin_input();
  for (bool has_more = true; has_more && state_ <= State::running && !is_paused();)
    has_more = input_.is_in_body() ? take_piece() : take_head();
  client_.work_budget().end_input();
  if (state_ > State::running) input_.discard();
}

bool Connection::take_head() {
  const Checked<const Head*> peeked = input_.peek_head();
  if (!peeked) report(peeked.error());
  if (!peeked || *peeked == nullptr) return false;
  const Head& head = **peeked;
  client_.work_budget().touch();
  if (state_ == State::connecting) {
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
  state_ = State::running;
  client_.work_budget().touch();
}

void Connection::on_turn_end() {
  if (commands_) commands_->on_turn_end();
  if (state_ == State::finishing && commands_->is_done()) {
    enter(State::releasing);
    commands_->close(output_.is_open());
    client_.close([this] { on_released(); });
  }
  go_on();
}

void Connection::go_on() {
  output_.flush();
  if (state_ == State::hanging_up && output_.size() == 0) stream_.shutdown_send();
  if (state_ == State::running && is_broken_) {
    // The socket is gone. Frames that were read are still processed, unless an alarm blocks them.
    take_input();
    if (state_ == State::running && (!is_paused() || client_.flow_control().is_alarmed())) finish();
    return;
  }
  if (!was_paused_ || is_paused()) return;
  stream_.heartbeat().on_received(now());
  on_input();
}

void Connection::on_tick(BootTime now) {
  const bool is_running = state_ == State::running && output_.is_open();
  if (!is_running && now >= deadline_) {
    if (state_ == State::connecting)
      runtime::log_warning("connection {}: no complete handshake in time", client_.name());
    return close();
  }
  if (state_ == State::connecting || state_ > State::releasing || !output_.is_open()) return;
  if (stream_.check_peer(now, {.heartbeats_allowed = !output_.sends_body(),
                               .throttled = !is_running || awaits_cluster(),
                               .blocked = client_.flow_control().is_alarmed(),
                               .awaiting_reader = output_.awaits_reader()}))
    output_.send_heartbeat();
  if (!is_running) return;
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

void Connection::enter(State state) {
  state_ = state;
  deadline_ =
      now() + (state < State::hanging_up ? settings_->close_timeout : settings_->disconnect_grace);
  input_.release_head();
  client_.work_budget().touch();
}

// A fatal error in the middle of a large MESSAGE ends the connection without an ERROR frame.
void Connection::report(const Failure& failure) {
  if (state_ > State::releasing) return;
  output_.send_error(failure);
  if (!failure.is_fatal) return;
  std::string_view detail = failure.detail;
  if (detail.ends_with('\n')) detail.remove_suffix(1);
  runtime::log_warning("{}: {}: {}", log_name(), failure.message, detail.substr(0, 1000));
  if (!output_.is_open()) return close();
  enter(State::hanging_up);
  if (commands_) commands_->close(false);
  client_.close([] {});
}

void Connection::on_broken(std::string_view why) {
  if (state_ == State::connecting || state_ > State::releasing) return close();
  stop_writing(why);
  is_broken_ = true;
  output_.close();
}

// A client may send its frames and close without reading. They are still in the socket's buffer.
void Connection::on_write_failed(std::string_view why) {
  if (state_ != State::running || client_.flow_control().is_alarmed()) return on_broken(why);
  stop_writing(why);
}

void Connection::stop_writing(std::string_view why) {
  if (state_ == State::running && output_.is_open()) {
    runtime::log_warning("{}: {}", log_name(), why);
    deadline_ = now() + settings_->close_timeout;
  }
  stream_.output().close();
  client_.work_budget().touch();
}

void Connection::finish() {
  enter(State::finishing);
  commands_->stop_deliveries();
}

void Connection::on_released() {
  if (state_ != State::releasing) return;
  if (!output_.is_open()) return close();
  runtime::log_info("{}: closed", log_name());
  if (disconnect_receipt_) output_.send_receipt(*disconnect_receipt_);
  enter(State::hanging_up);
}

void Connection::close() {
  if (state_ == State::closed) return;
  enter(State::closed);
  output_.close();
  if (commands_) commands_->close(false);
  release();
}

void Connection::describe(const service::ListingRequest& request,
                          service::ClientDescription& description) const {
  if (state_ <= State::running)
    description.row.state = commands_ ? running_state_name() : "starting";
  else
    description.row.state = state_ == State::closed ? "closed" : "closing";
  describe_transport(request, input_.capacity(), description);
  handshake_.describe(description);
  if (commands_ && commands_->channel().is_open())
    description.channels.push_back(
        service::describe_channel(client_, commands_->channel(), channel_number, request));
}

}  // namespace warren::stomp
