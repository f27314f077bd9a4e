#include "broker/protocols/amqp091/connection.h"

#include <fmt/format.h>
#include <algorithm>
#include <functional>
#include <optional>
#include <utility>
#include <variant>
#include "broker/runtime/log.h"
#include "broker/service/traffic.h"

namespace warren::amqp091 {

namespace {

// How long a connection that was held up shows it, as in RabbitMQ.
constexpr Milliseconds flow_shown{5000};

// All clients of a Unix socket have the same ends: the key tells them apart.
std::string connection_name(const SocketEnds& ends, std::uint64_t key) {
  if (ends.port == 0) return fmt::format("{}#{} -> {}", ends.peer_host, key, ends.host);
  return fmt::format("{}:{} -> {}:{}", ends.peer_host, ends.peer_port, ends.host, ends.port);
}

Error out_of_place(const amqp::Frame& frame) {
  return {ReplyCode::unexpected_frame,
          amqp::frame_text(static_cast<std::uint8_t>(frame.type), frame.payload)};
}

}  // namespace

void Connection::start(const std::shared_ptr<Hub>& hub, Socket socket, std::uint64_t key,
                       bool one_too_many) {
  const Handshake::Arrival arrival{ends_of(socket), one_too_many};
  const auto connection = std::make_shared<Connection>(hub, std::move(socket), key, arrival);
  hub->connections[key] = connection;
  connection->link_.start(connection);
}

Connection::Connection(std::shared_ptr<Hub> hub, Socket socket, std::uint64_t key,
                       const Handshake::Arrival& arrival)
    : hub_(std::move(hub)),
      client_(hub_->broker, key, connection_name(arrival.ends, key), *this),
      output_(hub_->settings, client_.turn()),
      link_(*hub_, std::move(socket), output_),
      handshake_(hub_->settings, arrival, client_, link_, output_),
      channels_(client_, handshake_, output_, std::bind_front(&Connection::fail, this)),
      deadline_(hub_->reactor.now() + hub_->settings.handshake_timeout) {}

bool Connection::awaits_cluster() const {
  return client_.awaits_cluster() || channels_.backlog_octets() >= hub_->settings.backlog_octets;
}

bool Connection::is_paused() const {
  return is_running() &&
         (!client_.turn().may_publish() || awaits_cluster() || output_.awaits_reader());
}

// During an alarm a publisher's frames are read as far as they fit, so that a close behind them is
// found. A client that goes adds no more than those: they are done, and its close is answered.
void Connection::on_input() {
  service::Intake& intake = client_.intake();
  take_frames();
  if (intake.is_alarmed() && link_.input().finds_close()) {
    intake.let_leave();
    take_frames();
  }
  stalled_ = is_paused();
  if (!stalled_) return link_.read();
  if (!intake.is_alarmed()) {
    if (awaits_cluster()) held_up_at_ = hub_->reactor.now();
  } else if (!output_.awaits_reader() && link_.input().can_take_more()) {
    link_.read();
  }
}

void Connection::take_header() {
  switch (amqp::match_protocol_header(link_.input().unread())) {
    case amqp::HeaderMatch::incomplete:
      return;
    case amqp::HeaderMatch::refused:
      output_.protocol_header();
      return enter(State::hanging_up, hub_->settings.disconnect_grace);
    case amqp::HeaderMatch::accepted:
      link_.input().skip(amqp::protocol_header.size());
      return handshake_.start();
  }
}

void Connection::take_frames() {
  const auto awaits_header = [this] {
    return state_ == State::open && handshake_.step() == Handshake::Step::header;
  };
  if (awaits_header()) take_header();
  if (awaits_header()) return;
  Input& input = link_.input();
  client_.turn().begin_input();
  while (!deaf_ && state_ < State::draining && !is_paused()) {
    const Result<std::optional<amqp::Frame>> frame = input.next_frame();
    deaf_ = !frame;
    if (!frame) fail(ChannelNumber{0}, frame.error(), {});
    if (!frame || !*frame) break;
    on_frame(**frame);
  }
  client_.turn().end_input();
  if (deaf_ || state_ >= State::draining) input.skip(input.unread().size());
}

void Connection::on_frame(const amqp::Frame& frame) {
  const bool is_ours = frame.channel == ChannelNumber{0} && frame.type == amqp::FrameType::method;
  if (state_ != State::open) {
    if (is_ours && state_ == State::server_closing) on_closing_method(frame.payload);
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
  const Result<void> done = handshake_.on_method(*method);
  if (done) return;
  if (handshake_.step() != Handshake::Step::denied)
    return fail(ChannelNumber{0}, done.error(), amqp::info_of(*method));
  if (handshake_.peer_can().authentication_failure_close) return on_ended(done.error());
  close_socket();
}

void Connection::on_turn_end() {
  channels_.write_confirms();
  tell_blocked();
  go_on();
}

void Connection::on_written() {
  client_.on_sent(output_.sent_octets());
  go_on();
}

void Connection::go_on() {
  channels_.run_backlogs();
  link_.write();
  if (state_ == State::hanging_up && output_.size() == 0) link_.hang_up();
  if (state_ == State::open && !output_.is_open()) {
    // The socket broke while frames waited. They are done, unless more than the turn holds them up.
    take_frames();
    if (state_ == State::open && client_.turn().may_publish()) finish();
    return;
  }
  if (!stalled_ || is_paused()) return;
  link_.heartbeat().on_received(hub_->reactor.now());
  on_input();
}

// Once, to a client that understands it; for as long as it holds.
void Connection::tell_blocked() {
  if (!handshake_.peer_can().connection_blocked || !is_running()) return;
  const std::string_view reason = client_.intake().blocked_by();
  if (!reason.empty() && !told_blocked_)
    output_.method(ChannelNumber{0}, amqp::ConnectionBlocked{std::string(reason)});
  if (reason.empty() && told_blocked_)
    output_.method(ChannelNumber{0}, amqp::ConnectionUnblocked{});
  told_blocked_ = !reason.empty();
}

bool Connection::wants_parts() const {
  return output_.size() < hub_->settings.body_ahead_octets;
}

void Connection::on_body(ChannelNumber channel, const Bytes& octets, bool last) {
  output_.bodies().add(channel, octets, last);
}

void Connection::on_tick(BootTime now) {
  const bool running = is_running();
  if (!running && now >= deadline_) {
    if (state_ == State::open)
      runtime::log_warning("connection {}: no complete handshake in time", name());
    return close_socket();
  }
  if (running) count_octets();
  if (running && link_.rest_if_quiet()) channels_.rest();
  link_.watch(now, {.beats = running,
                    .excused = running && awaits_cluster(),
                    .blocked = client_.intake().is_alarmed()});
}

void Connection::count_octets() {
  using enum metrics::Octets;
  for (const auto& [way, all] :
       {std::pair(received, link_.received_octets()), std::pair(sent, output_.sent_octets())}) {
    const std::uint64_t more = all - octets_.value(way);
    if (more == 0) continue;
    octets_.add(way, hub_->broker->traffic().now(), more);
    client_.count(way, more);
  }
}

// In none of the closing states does the client read on in a large body.
void Connection::enter(State state, Milliseconds patience) {
  state_ = state;
  deadline_ = hub_->reactor.now() + patience;
  client_.begin_close();
  output_.bodies().clear();
  client_.turn().touch();
}

void Connection::fail(ChannelNumber channel, const Error& error, const amqp::MethodInfo& method) {
  if (state_ != State::open) return channels_.abort();
  runtime::log_warning("{}, channel {}: {}: {}", log_name(), channel.value, method.name,
                       error.wire_text());
  output_.method(ChannelNumber{0},
                 amqp::ConnectionClose{static_cast<std::uint16_t>(error.code), error.wire_text(),
                                       method.class_id, method.method_id});
  Milliseconds patience = hub_->settings.close_timeout;
  if (const Milliseconds beat = link_.heartbeat().interval(); beat > Milliseconds{0})
    patience = std::min(patience, beat);
  enter(State::server_closing, deaf_ ? hub_->settings.disconnect_grace : patience);
  channels_.abort();
  client_.close([] {});
}

void Connection::on_closing_method(std::string_view payload) {
  const std::uint32_t key = amqp::peek_method(payload).key();
  if (key == amqp::ConnectionClose::info.key())
    output_.method(ChannelNumber{0}, amqp::ConnectionCloseOk{});
  else if (key != amqp::ConnectionCloseOk::info.key())
    return;
  enter(State::hanging_up, hub_->settings.disconnect_grace);
}

// The socket has ended without a close. The frames that were read are still done: a publisher that
// needs no confirm may send and go.
void Connection::on_broken(std::string_view why) {
  if (state_ > State::client_closing) return close_socket();
  if (is_running()) runtime::log_warning("{}: {}", log_name(), why);
  link_.close();
  if (state_ != State::open) return;
  if (stalled_) return client_.turn().touch();
  finish();
}

void Connection::finish() {
  enter(State::client_closing, hub_->settings.close_timeout);
  channels_.finish([this] { client_.close([this] { on_finished(); }); });
}

void Connection::on_finished() {
  if (state_ != State::client_closing) return;
  if (!output_.is_open()) return close_socket();
  channels_.abort();
  runtime::log_info("{}: closed", log_name());
  output_.method(ChannelNumber{0}, amqp::ConnectionCloseOk{});
  enter(State::draining, hub_->settings.disconnect_grace);
}

// It lives until the end of the turn, for the call may come from one of its parts.
void Connection::close_socket() {
  if (state_ == State::closed) return;
  enter(State::closed, {});
  count_octets();
  link_.close();
  channels_.abort();
  client_.close([] {});
  client_.leave();
  hub_->reactor.at_turn_end([gone = hub_->connections.at(client_.key())] {});
  hub_->connections.erase(client_.key());
  (handshake_.is_one_too_many() ? hub_->counts.refusing : hub_->counts.open).fetch_sub(1);
}

std::string Connection::log_name() const {
  const service::Login& login = client_.login();
  return fmt::format("connection {} (user '{}', vhost '{}')", name(), login.user().name,
                     login.vhost());
}

std::string_view Connection::state_name() const {
  if (state_ != State::open) return state_ == State::closed ? "closed" : "closing";
  if (!is_running()) return handshake_.step_name();
  if (told_blocked_ || client_.intake().is_alarmed()) return "blocked";
  if (!hub_->broker->alarm().empty()) return "blocking";
  const bool held_up = held_up_at_ > BootTime{0} && hub_->reactor.now() - held_up_at_ < flow_shown;
  return held_up ? "flow" : "running";
}

ConnectionListing Connection::listing(const ListingWish& wish) const {
  ConnectionListing out = handshake_.listing();
  out.state = state_name();
  out.received_octets = link_.received_octets();
  out.sent_octets = output_.sent_octets();
  out.send_pending = output_.size();
  out.input_octets = link_.input().capacity();
  out.channels = channels_.listing(wish);
  out.reads = link_.reads();
  out.writes = link_.writes();
  out.octets = octets_.read(wish.octets);
  return out;
}

}  // namespace warren::amqp091
