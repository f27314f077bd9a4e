#include "broker/peers/peer.h"

#include <algorithm>
#include <utility>

#include "broker/peers/credentials.h"
#include "broker/peers/refusal.h"
#include "broker/peers/session_codec.h"
#include "broker/runtime/log.h"

namespace warren::peers {

namespace {

// Quick enough for a restarted node, cheap for a dead one.
constexpr Milliseconds retry_interval{100};
// It seldom fails alone: when a firewall forgets it.
constexpr Milliseconds bulk_sign_interval{1500};

std::string host_of(const std::string& address) {
  return address.substr(0, address.rfind(':'));
}

}  // namespace

std::string address_of_caller(const std::string& caller, const std::string& address) {
  return host_of(caller) + address.substr(address.rfind(':'));
}

Peer::Peer(PeerAddress address, Metadata metadata, Calls& calls, Receiver& receiver,
           std::function<void()> on_down)
    : address_(std::move(address)),
      metadata_(std::move(metadata)),
      calls_(calls),
      receiver_(receiver),
      on_down_(std::move(on_down)) {
  for (Kind kind : {urgent, bulk})
    connect(kind, Clock::now());
}

// In turn where the node called from and where its name leads.
void Peer::connect(Kind kind, Clock::time_point now) {
  Connection& connection = connections_[kind];
  const bool was_void = std::exchange(connection.is_void, false);
  connection.at_caller = !caller_.empty() && !connection.at_caller;
  connection.channel = open_channel(
      connection.at_caller ? address_of_caller(caller_, address_.address) : address_.address);
  connection.challenge = std::make_shared<Challenge>();
  connection.watch.began(now);
  lines_[kind].is_replaced = true;
  if (lines_[kind].stream) lines_[kind].stream->close();
  const Line& beside = lines_[sessions];
  if (kind == bulk && beside.stream && (was_void || !beside.up)) beside.stream->close();
}

bool Peer::tend(Clock::time_point now) {
  std::unique_lock lock(mutex_);
  if (retired_) return true;
  for (Kind kind : {urgent, bulk})
    if (connections_[kind].is_void || connections_[kind].watch.is_spent(now)) connect(kind, now);
  for (Kind kind : {urgent, bulk, sessions})
    if (!lines_[kind].stream && now - lines_[kind].last_try >= retry_interval) open(kind, now);
  const bool all_up = std::ranges::all_of(lines_, &Line::up);
  const auto is_silent = [&](Kind kind, Milliseconds interval) {
    return lines_[kind].up && now - lines_[kind].last_sent >= interval;
  };
  const std::array silent{is_silent(urgent, sign_of_life_interval),
                          is_silent(bulk, bulk_sign_interval)};
  lock.unlock();
  for (Kind kind : {urgent, bulk})
    if (silent[kind]) send(kind, Slices());
  return all_up;
}

void Peer::open(Kind kind, Clock::time_point now) {
  const Connection& connection = connections_[connection_of(kind)];
  OutgoingStream::Events events;
  events.up = [this, kind] { on_up(kind); };
  events.received = [this](grpc::ByteBuffer& buffer) {
    proto::SessionFrames frames;
    if (!parse(buffer, frames)) return false;
    receiver_.receive(address_.node, decode_to_clients(frames));
    return true;
  };
  // A refusal where the node only called from (a router, perhaps) says nothing of the node.
  events.done = [self = shared_from_this(), kind, at_caller = connection.at_caller,
                 challenge = connection.challenge,
                 signed_for = connection.challenge->load()](const grpc::Status& status) {
    self->on_done(kind, !at_caller && is_refusal(status.error_message()), *challenge != signed_for);
  };
  const Calls::Way way{connection.channel, kind == sessions ? session_method : raft_method,
                       metadata_, connection.challenge};
  lines_[kind] = {calls_.open(way, std::move(events)), false, now};
}

void Peer::on_up(Kind kind) {
  std::unique_lock lock(mutex_);
  lines_[kind].up = true;
  refused_since_.reset();
  if (kind != sessions) return connections_[kind].watch.connected();
  lock.unlock();
  receiver_.on_peer(address_.node, PeerEvent::leaders_up);
}

// The loss is told before the line is free for its next stream, which would tell that it is up.
void Peer::on_done(Kind kind, bool refused, bool challenged) {
  const std::lock_guard lock(mutex_);
  const auto now = Clock::now();
  const bool was_up = std::exchange(lines_[kind].up, false);
  lines_[kind].stream.reset();
  if (challenged) lines_[kind].last_try = {};
  if (kind != sessions) connections_[kind].watch.lost(now);
  if (refused && !refused_since_) refused_since_ = now;
  on_down_();
  if (!was_up) return;
  if (kind == urgent) {
    if (!retired_) runtime::log_warning("the stream to node {} broke", address_.node.value);
    // The other connection takes the same way, and while it is silent nothing else would tell.
    connections_[bulk].is_void |= lines_[bulk].up && !lines_[bulk].is_replaced;
  }
  receiver_.on_peer(address_.node,
                    kind == sessions ? PeerEvent::leaders_lost : PeerEvent::raft_lost);
}

void Peer::on_call(const std::string& caller) {
  const std::lock_guard lock(mutex_);
  const bool moved = !caller_.empty() && host_of(caller_) != host_of(caller);
  caller_ = caller;
  for (Connection& connection : connections_) {
    connection.at_caller = false;
    connection.watch.on_call();
    connection.is_void |= moved;
  }
}

void Peer::retire() {
  const std::lock_guard lock(mutex_);
  retired_ = true;
  for (const Line& line : lines_)
    if (line.stream) line.stream->close();
}

void Peer::send(Kind kind, Slices message) {
  std::unique_lock lock(mutex_);
  const std::shared_ptr<Stream> stream = lines_[kind].stream;
  lines_[connection_of(kind)].last_sent = Clock::now();
  lock.unlock();
  if (stream) stream->send(std::move(message));
}

Calls::Way Peer::way(Kind kind, std::string_view method) const {
  const std::lock_guard lock(mutex_);
  const Connection& connection = connections_[connection_of(kind)];
  return {connection.channel, method, metadata_, connection.challenge};
}

bool Peer::is_up(Kind kind) const {
  const std::lock_guard lock(mutex_);
  return lines_[kind].up;
}

std::optional<BootTime> Peer::refused_for() const {
  const std::lock_guard lock(mutex_);
  if (!refused_since_) return std::nullopt;
  return Clock::now() - *refused_since_;
}

}  // namespace warren::peers
