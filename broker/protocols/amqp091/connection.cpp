#include "broker/protocols/amqp091/connection.h"

#include <fmt/format.h>
#include <poll.h>

#include <boost/asio/ip/tcp.hpp>
#include <chrono>
#include <utility>

#include "broker/amqp_codec/table.h"
#include "broker/protocols/amqp091/channel.h"
#include "broker/runtime/log.h"
#include "broker/runtime/spawn.h"

namespace warren::amqp091 {

namespace asio = boost::asio;

namespace {

constexpr Milliseconds probe_every{2000};
// How long a connection that was held up shows it, as in RabbitMQ.
constexpr Milliseconds flow_shown{5000};

bool has_left(Socket& peer) {
  pollfd asked{peer.native_handle(), POLLRDHUP, 0};
  return peer.is_open() && ::poll(&asked, 1, 0) > 0;
}

std::uint64_t wall_clock_ms() {
  using namespace std::chrono;
  return static_cast<std::uint64_t>(
      duration_cast<milliseconds>(system_clock::now().time_since_epoch()).count());
}

}  // namespace

void Connection::start(const std::shared_ptr<Hub>& hub, Socket socket, std::uint64_t key,
                       bool refused) {
  auto connection = std::make_shared<Connection>(hub, std::move(socket), key);
  hub->connections[key] = connection;
  connection->refused_ = refused;
  connection->set_deadline(Deadline::handshake, hub->settings.handshake_timeout);
  runtime::spawn(hub->reactor, "connection " + connection->name_, read(connection));
}

Connection::Connection(std::shared_ptr<Hub> hub, Socket socket, std::uint64_t key)
    : hub_owner_(std::move(hub)),
      hub_(*hub_owner_),
      socket_(std::move(socket)),
      key_(key),
      connected_at_ms_(wall_clock_ms()),
      parser_(hub_.settings.initial_frame_max),
      wake_(hub_.reactor.io()),
      writer_(output_, hub_.settings.initial_frame_max) {
  boost::system::error_code ignored;
  socket_.set_option(asio::ip::tcp::no_delay(true), ignored);
  socket_.set_option(asio::socket_base::keep_alive(true), ignored);
  ends_ = ends_of(socket_);
  // All clients of a Unix socket have the same ends: the key tells them apart.
  name_ = ends_.port == 0 ? fmt::format("{}#{} -> {}", ends_.peer_host, key_, ends_.host)
                          : fmt::format("{}:{} -> {}:{}", ends_.peer_host, ends_.peer_port,
                                        ends_.host, ends_.port);
}

Connection::~Connection() {
  hub_.input_octets -= input_capacity_;
  abort_channels();
}

const std::shared_ptr<const catalog::Snapshot>& Connection::catalog() {
  if (catalog_ == nullptr) catalog_ = hub_.definitions.catalog();
  return catalog_;
}

void Connection::set_deadline(Deadline what, Milliseconds after) {
  deadline_ = what;
  deadline_at_ = hub_.reactor.now() + after;
}

void Connection::on_tick(BootTime now) {
  if (state_ == State::closed) return;
  if (state_ == State::running) {
    const auto definitions = hub_.definitions.catalog();
    if (!definitions->vhost_exists(vhost_))
      return force_close(fmt::format("vhost '{}' is deleted", vhost_));
    if (definitions->user(user_.name) == nullptr)
      return force_close(fmt::format("user '{}' is deleted", user_.name));
  }
  if (deadline_ != Deadline::none && now >= deadline_at_) {
    if (deadline_ == Deadline::handshake)
      runtime::log_warning("connection {}: no complete handshake in time", name_);
    abort_channels();
    return close_socket();
  }
  const std::vector<std::pair<ChannelNumber, std::shared_ptr<Channel>>> channels(channels_.begin(),
                                                                                 channels_.end());
  for (const auto& [number, channel] : channels)
    channel->on_tick(now);
  bodies_.retry();
  fetch_parts();
  rest_if_quiet();
  // Nothing is read, so nothing else would tell; who waits long in vain often tries anew.
  if (alarmed_ && has_left(socket_)) return on_broken("closed by the client");
  if (alarmed_) probe(now);
  if (awaits_reader()) notice_life(now);
  switch (heartbeat_.check(now, state_ == State::running && awaits_cluster())) {
    case Heartbeat::Verdict::nothing:
      return;
    case Heartbeat::Verdict::send:
      // Behind what is not taken it would tell nothing.
      if (state_ != State::running || !output_.empty()) return;
      writer_.heartbeat();
      return touch();
    case Heartbeat::Verdict::peer_gone:
      return on_broken("missed heartbeats from client");
  }
}

// The end of a connection stands behind what its client sent before, and that is not read; but a
// host answers what comes for a socket that is closed with a reset. Without it the alarm may last
// for ever: by a queue that goes with this connection. Clients take a heartbeat at any time.
void Connection::probe(BootTime now) {
  if (state_ != State::running || now - probed_at_ < probe_every || !output_.empty()) return;
  probed_at_ = now;
  writer_.heartbeat();
  touch();
}

void Connection::on_alarm_changed() {
  if (hub_.alarm.empty()) alarmed_ = false;
  touch();
}

void Connection::on_publish() {
  alarmed_ = !hub_.alarm.empty() && !leaving_;
  if (alarmed_) touch();  // to say so
}

void Connection::forget(ChannelNumber channel) {
  channels_.erase(channel);
  quota_.keep_channels(channels_.size());
}

void Connection::add_held(std::int64_t octets) {
  held_octets_ = static_cast<std::size_t>(static_cast<std::int64_t>(held_octets_) + octets);
  touch();
}

void Connection::add_backlog(std::int64_t octets) {
  backlog_octets_ = static_cast<std::size_t>(static_cast<std::int64_t>(backlog_octets_) + octets);
  touch();
}

void Connection::add_uploading(std::int64_t octets) {
  uploading_octets_ =
      static_cast<std::size_t>(static_cast<std::int64_t>(uploading_octets_) + octets);
  touch();
}

void Connection::send_body(ChannelNumber channel, OutgoingBody body) {
  bodies_.send(channel, std::move(body));
  touch();
}

void Connection::await_routable() {
  if (std::exchange(awaiting_routable_, true)) return;
  hub_.definitions.when_routable([weak = weak_from_this()] {
    std::shared_ptr<Connection> self = weak.lock();
    if (self == nullptr) return;
    self->awaiting_routable_ = false;
    self->forget_catalog();
    const auto channels = self->channels_;
    for (const auto& [number, channel] : channels)
      channel->on_routable();
    self->touch();
  });
}

void Connection::await_writable(GroupId group) {
  if (!unwritable_.insert(group).second) return;
  hub_.groups.when_writable(group, [weak = weak_from_this(), group] {
    std::shared_ptr<Connection> self = weak.lock();
    if (self == nullptr) return;
    self->unwritable_.erase(group);
    self->touch();
  });
}

// connection.blocked, once, to those who understand it; for as long as it holds.
void Connection::update_blocked() {
  if (!peer_can_.connection_blocked || state_ != State::running) return;
  std::string reason;
  if (alarmed_) reason = hub_.alarm;
  if (held_octets_ >= hub_.settings.publish_hold_octets)
    reason = "the cluster cannot route publishes";
  if (!reason.empty() && !told_blocked_)
    writer_.method(ChannelNumber{0}, amqp::ConnectionBlocked{reason});
  if (reason.empty() && told_blocked_)
    writer_.method(ChannelNumber{0}, amqp::ConnectionUnblocked{});
  told_blocked_ = !reason.empty();
}

std::string_view Connection::state_name() const {
  static constexpr const char* states[] = {"starting", "starting", "tuning",  "opening", "running",
                                           "closing",  "closing",  "closing", "closed"};
  if (state_ != State::running) return states[static_cast<std::size_t>(state_)];
  if (told_blocked_ || alarmed_) return "blocked";
  if (!hub_.alarm.empty()) return "blocking";
  const bool held_up = held_up_at_ > BootTime{0} && hub_.reactor.now() - held_up_at_ < flow_shown;
  return held_up ? "flow" : "running";
}

ConnectionListing Connection::listing() const {
  ConnectionListing out;
  out.key = key_;
  out.name = name_;
  out.peer_host = ends_.peer_host;
  out.host = ends_.host;
  out.peer_port = ends_.peer_port;
  out.port = ends_.port;
  out.user = user_.name;
  out.vhost = vhost_;
  out.auth_mechanism = mechanism_;
  out.state = state_name();
  out.channel_max = tuned_.channel_max;
  out.frame_max = tuned_.frame_max;
  out.heartbeat_seconds = tuned_.heartbeat_seconds;
  out.received_octets = received_octets_;
  out.sent_octets = sent_octets_;
  out.send_pending = output_.size();
  out.input_octets = input_capacity_;
  out.connected_at_ms = connected_at_ms_;
  if (auto properties = amqp::decode_table(client_properties_))
    out.client_properties = *std::move(properties);
  for (const auto& [number, channel] : channels_)
    out.channels.push_back(channel->listing());
  return out;
}

}  // namespace warren::amqp091
