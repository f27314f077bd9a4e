#include "broker/peers/peers.h"

#include <absl/synchronization/mutex.h>

#include <climits>
#include <utility>

#include "broker/peers/connection_watch.h"
#include "broker/peers/raft_codec.h"
#include "broker/peers/refusal.h"

namespace warren::cluster {

namespace {

using Clock = std::chrono::steady_clock;
using RaftStream = ClientStreamEnd<proto::RaftBatch, proto::Closed>;
using SessionStream = ClientStreamEnd<proto::SessionFrames, proto::SessionFrames>;

// One try a stream each 100 ms: quick enough for a restarted node, cheap for a dead one.
constexpr auto retry_interval = std::chrono::milliseconds(100);
// On each connection something is sent as often, so that one that leads nowhere is found out though
// there is nothing to say: by the kernel, which gives it up when for `unacknowledged_ms` nobody has
// taken what was sent. Two packets in a row may be lost. A process that hangs keeps its
// connections.
constexpr auto sign_of_life_interval = std::chrono::milliseconds(500);
constexpr int unacknowledged_ms = 2000;

// gRPC 1.51 ends the threads of its callbacks with the last channel or server that uses them, and
// aborts now and then as it does. One channel that is never closed, and leads nowhere, keeps them.
void keep_callback_threads() {
  struct Kept {
    std::unique_ptr<proto::Cluster::Stub> stub = proto::Cluster::NewStub(
        grpc::CreateChannel("unix:/dev/null/none", grpc::InsecureChannelCredentials()));
    grpc::ClientContext context;
    proto::ProbeRequest request;
    proto::ProbeReply reply;
  };
  [[maybe_unused]] static const Kept* const kept = [] {
    auto* made = new Kept;
    made->context.set_deadline(std::chrono::system_clock::now());
    made->stub->async()->Probe(&made->context, &made->request, &made->reply,
                               [](const grpc::Status&) {});
    return made;
  }();
}

std::string host_of(const std::string& address) {
  return address.substr(0, address.rfind(':'));
}

// A batch of small messages travels in one write; a bulk write is bounded by Raft's own window.
void send_batch(const std::shared_ptr<RaftStream>& stream,
                const std::vector<raft::Message>& messages) {
  if (!stream || messages.empty()) return;
  proto::RaftBatch batch;
  for (const raft::Message& message : messages)
    encode(message, *batch.add_messages());
  stream->send(std::move(batch));
}

}  // namespace

struct Peers::Peer {
  struct State {
    bool open = false;  // asked for; up once the peer's server has answered
    bool up = false;
    Clock::time_point last_try{};
    std::uint64_t generation = 0;  // of the newest try: an older stream's end changes nothing
  };
  // A channel and the Raft stream on it.
  struct Connection {
    std::shared_ptr<grpc::Channel> channel;
    ConnectionWatch watch;
    bool at_caller = false;
    bool moved = false;  // the node has, since the channel began
    State state;
    std::shared_ptr<RaftStream> stream;
    Clock::time_point last_sign{};
  };

  explicit Peer(PeerAddress where) : address(std::move(where)) {
    for (Connection* connection : {&urgent, &bulk})
      begin(*connection, Clock::now());
  }

  const PeerAddress address;

  // Under `mutex`.
  mutable std::mutex mutex;
  Connection urgent, bulk;
  State session_state;
  std::shared_ptr<SessionStream> session;  // on the bulk connection
  std::optional<Clock::time_point> refused_since;
  std::string caller;  // where the node was last heard from
  bool retired = false;

  // In turn where it called from and where its name leads.
  void begin(Connection& connection, Clock::time_point now) {
    connection.at_caller = !caller.empty() && !connection.at_caller;
    connection.channel = open_channel(
        connection.at_caller ? address_of_caller(caller, address.address) : address.address);
    connection.watch.began(now);
  }
  std::shared_ptr<grpc::Channel> channel_of(const Connection& connection) const {
    std::lock_guard lock(mutex);
    return connection.channel;
  }
  // And whether it leads to where the node called from.
  std::pair<std::shared_ptr<grpc::Channel>, bool> way_of(const Connection& connection) const {
    std::lock_guard lock(mutex);
    return {connection.channel, connection.at_caller};
  }
  std::uint64_t generation_of(const State& state) const {
    std::lock_guard lock(mutex);
    return state.generation;
  }

  // Begins again what does not connect, and lets the other end hear of what does.
  void look_after(Connection& connection, Clock::time_point now) {
    std::shared_ptr<RaftStream> given_up, idle;
    std::shared_ptr<SessionStream> session_given_up;
    {
      std::lock_guard lock(mutex);
      if (retired) return;
      if (const bool moved = std::exchange(connection.moved, false);
          moved || connection.watch.is_spent(now)) {
        begin(connection, now);
        given_up = connection.stream;
        if (&connection == &bulk && (moved || !session_state.up)) session_given_up = session;
      } else if (connection.state.up && now - connection.last_sign >= sign_of_life_interval) {
        connection.last_sign = now;
        idle = connection.stream;
      }
    }
    if (given_up) given_up->close();
    if (session_given_up) session_given_up->close();
    if (idle) idle->send(proto::RaftBatch());
  }

  void close_all() {
    std::lock_guard lock(mutex);
    retired = true;
    if (urgent.stream) urgent.stream->close();
    if (bulk.stream) bulk.stream->close();
    if (session) session->close();
  }
};

std::shared_ptr<grpc::Channel> open_channel(const std::string& address) {
  grpc::ChannelArguments arguments;
  arguments.SetMaxReceiveMessageSize(-1);
  arguments.SetMaxSendMessageSize(-1);
  arguments.SetInt(GRPC_ARG_INITIAL_RECONNECT_BACKOFF_MS, 50);
  // Also the time that a connection may take.
  arguments.SetInt(GRPC_ARG_MIN_RECONNECT_BACKOFF_MS,
                   static_cast<int>(ConnectionWatch::patience.count()));
  arguments.SetInt(GRPC_ARG_MAX_RECONNECT_BACKOFF_MS, 200);
  arguments.SetInt(GRPC_ARG_USE_LOCAL_SUBCHANNEL_POOL, 1);
  arguments.SetInt(GRPC_ARG_ENABLE_HTTP_PROXY, 0);
  // The timeout is given to the kernel (TCP_USER_TIMEOUT) where pings are asked for, and none is
  // ever sent: gRPC's servers close a connection that is pinged more often than every 5 minutes.
  arguments.SetInt(GRPC_ARG_KEEPALIVE_TIME_MS, INT_MAX - 1);
  arguments.SetInt(GRPC_ARG_KEEPALIVE_TIMEOUT_MS, unacknowledged_ms);
  return grpc::CreateCustomChannel(address, grpc::InsecureChannelCredentials(), arguments);
}

std::string address_of_caller(const std::string& caller, const std::string& address) {
  return host_of(caller) + address.substr(address.rfind(':'));
}

Peers::Peers(PeerEvents& events, std::uint64_t cluster_id, NodeId self)
    : events_(events), cluster_id_(cluster_id), self_(self) {
  keep_callback_threads();
  // Debian's gRPC looks for deadlocks at each lock: a twentieth of the processor's time.
  absl::SetMutexDeadlockDetectionMode(absl::OnDeadlockCycle::kIgnore);
}

Peers::~Peers() {
  stop();
}

std::multimap<std::string, std::string> Peers::metadata() const {
  return {{"warren-cluster", std::to_string(cluster_id_)},
          {"warren-node", std::to_string(self_.value)}};
}

std::multimap<std::string, std::string> Peers::metadata_to(NodeId node) const {
  auto all = metadata();
  all.emplace("warren-to", std::to_string(node.value));
  return all;
}

std::shared_ptr<Peers::Peer> Peers::find(NodeId node) const {
  std::lock_guard lock(mutex_);
  auto it = peers_.find(node);
  return it == peers_.end() ? nullptr : it->second;
}

void Peers::set_peers(const std::vector<PeerAddress>& addresses) {
  std::vector<std::shared_ptr<Peer>> retired;
  {
    std::lock_guard lock(mutex_);
    std::map<NodeId, std::shared_ptr<Peer>> next;
    for (const PeerAddress& address : addresses) {
      if (address.node == self_) continue;
      auto known = peers_.find(address.node);
      if (known != peers_.end() && known->second->address == address) {
        next.emplace(address.node, known->second);
        continue;
      }
      next.emplace(address.node, std::make_shared<Peer>(address));
    }
    for (auto& [node, peer] : peers_)
      if (auto kept = next.find(node); kept == next.end() || kept->second != peer)
        retired.push_back(peer);
    peers_ = std::move(next);
  }
  for (const auto& peer : retired)
    peer->close_all();
  maintain(Clock::now());
}

void Peers::maintain(Clock::time_point now) {
  std::vector<std::shared_ptr<Peer>> peers;
  {
    std::lock_guard lock(mutex_);
    if (stopping_) return;
    for (auto& [node, peer] : peers_)
      peers.push_back(peer);
  }
  for (const auto& peer : peers) {
    peer->look_after(peer->urgent, now);
    peer->look_after(peer->bulk, now);
    auto due = [&](Peer::State& state) {
      std::lock_guard lock(peer->mutex);
      if (peer->retired || state.open || now - state.last_try < retry_interval) return false;
      state.open = true;
      ++state.generation;
      state.last_try = now;
      return true;
    };
    if (due(peer->urgent.state)) open_raft(peer, true);
    if (due(peer->bulk.state)) open_raft(peer, false);
    if (due(peer->session_state)) open_session(peer);
  }
}

void Peers::open_raft(const std::shared_ptr<Peer>& peer, bool urgent) {
  Peer::Connection& connection = urgent ? peer->urgent : peer->bulk;
  {
    std::lock_guard lock(mutex_);
    ++open_streams_;
  }
  const std::uint64_t generation = peer->generation_of(connection.state);
  const auto [channel, at_caller] = peer->way_of(connection);
  RaftStream::Callbacks callbacks;
  callbacks.up = [peer, &connection] {
    std::lock_guard lock(peer->mutex);
    connection.state.up = true;
    connection.watch.connected();
    peer->refused_since.reset();
  };
  callbacks.received = [](proto::Closed) {};
  callbacks.done = [this, peer, &connection, at_caller](const grpc::Status& status) {
    bool was_up = false;
    {
      std::lock_guard lock(peer->mutex);
      const auto now = Clock::now();
      was_up = std::exchange(connection.state.up, false);
      connection.state.open = false;
      connection.watch.lost(now);
      connection.stream.reset();
      // Who refuses where it only called from (a router, perhaps) says nothing of the node.
      if (!at_caller && !peer->refused_since && is_refusal(status.error_message()))
        peer->refused_since = now;
    }
    if (was_up) events_.on_peer_reset(peer->address.node);
    stream_done();
  };
  auto stub = std::make_shared<std::unique_ptr<proto::Raft::Stub>>(proto::Raft::NewStub(channel));
  auto stream = RaftStream::open(
      [stub](auto* context, auto* reactor) { (*stub)->async()->Messages(context, reactor); },
      std::move(callbacks), metadata_to(peer->address.node));
  std::lock_guard lock(peer->mutex);
  // The stream may be done already.
  if (connection.state.open && connection.state.generation == generation)
    connection.stream = stream;
  if (peer->retired) stream->close();
}

void Peers::open_session(const std::shared_ptr<Peer>& peer) {
  {
    std::lock_guard lock(mutex_);
    ++open_streams_;
  }
  NodeId node = peer->address.node;
  const std::uint64_t generation = peer->generation_of(peer->session_state);
  SessionStream::Callbacks callbacks;
  callbacks.up = [this, peer, node] {
    {
      std::lock_guard lock(peer->mutex);
      peer->session_state.up = true;
    }
    events_.on_session_up(node);
  };
  callbacks.received = [this, node](proto::SessionFrames frames) {
    events_.on_session_frames(node, std::move(frames));
  };
  callbacks.done = [this, peer, node](const grpc::Status&) {
    bool was_up = false;
    {
      std::lock_guard lock(peer->mutex);
      was_up = std::exchange(peer->session_state.up, false);
      peer->session_state.open = false;
      peer->session.reset();
    }
    if (was_up) events_.on_session_reset(node);
    stream_done();
  };
  auto stub = std::make_shared<std::unique_ptr<proto::Sessions::Stub>>(
      proto::Sessions::NewStub(peer->channel_of(peer->bulk)));
  auto stream = SessionStream::open(
      [stub](auto* context, auto* reactor) { (*stub)->async()->Session(context, reactor); },
      std::move(callbacks), metadata_to(peer->address.node));
  std::lock_guard lock(peer->mutex);
  if (peer->session_state.open && peer->session_state.generation == generation)
    peer->session = stream;
  if (peer->retired) stream->close();
}

void Peers::stream_done() {
  std::lock_guard lock(mutex_);
  --open_streams_;
  all_done_.notify_all();
}

void Peers::on_call(NodeId node, const std::string& caller) {
  auto peer = find(node);
  if (!peer) return;
  std::lock_guard lock(peer->mutex);
  // Nobody at its former address tells that the connections there are void.
  const bool moved = !peer->caller.empty() && host_of(peer->caller) != host_of(caller);
  peer->caller = caller;
  for (Peer::Connection* connection : {&peer->urgent, &peer->bulk}) {
    connection->at_caller = false;
    connection->watch.on_call();
    connection->moved |= moved;
  }
}

void Peers::stop() {
  std::map<NodeId, std::shared_ptr<Peer>> peers;
  {
    std::lock_guard lock(mutex_);
    stopping_ = true;
    peers = peers_;
  }
  for (auto& [node, peer] : peers)
    peer->close_all();
  std::unique_lock lock(mutex_);
  all_done_.wait(lock, [this] { return open_streams_ == 0; });
}

void Peers::send_raft(NodeId node, const std::vector<raft::Message>& urgent,
                      const std::vector<raft::Message>& bulk) {
  auto peer = find(node);
  if (!peer) return;
  std::shared_ptr<RaftStream> urgent_stream, bulk_stream;
  {
    std::lock_guard lock(peer->mutex);
    urgent_stream = peer->urgent.stream;
    bulk_stream = peer->bulk.stream;
  }
  send_batch(urgent_stream, urgent);
  send_batch(bulk_stream, bulk);
}

bool Peers::send_session(NodeId node, proto::SessionFrames frames) {
  auto peer = find(node);
  if (!peer) return false;
  std::shared_ptr<SessionStream> stream;
  {
    std::lock_guard lock(peer->mutex);
    stream = peer->session;
  }
  return stream && stream->send(std::move(frames));
}

std::optional<Clock::time_point> Peers::refused_since(NodeId node) const {
  auto peer = find(node);
  if (!peer) return std::nullopt;
  std::lock_guard lock(peer->mutex);
  return peer->refused_since;
}

bool Peers::is_up(NodeId node) const {
  auto peer = find(node);
  if (!peer) return false;
  std::lock_guard lock(peer->mutex);
  return peer->urgent.state.up;
}

bool Peers::carries_sessions(NodeId node) const {
  auto peer = find(node);
  if (!peer) return false;
  std::lock_guard lock(peer->mutex);
  return peer->session_state.up && peer->session;
}

std::unique_ptr<proto::Cluster::Stub> Peers::cluster_stub(NodeId node) const {
  auto peer = find(node);
  return peer ? proto::Cluster::NewStub(peer->channel_of(peer->urgent)) : nullptr;
}

std::unique_ptr<proto::Replies::Stub> Peers::replies_stub(NodeId node) const {
  auto peer = find(node);
  return peer ? proto::Replies::NewStub(peer->channel_of(peer->bulk)) : nullptr;
}

std::unique_ptr<proto::Raft::Stub> Peers::raft_stub(NodeId node) const {
  auto peer = find(node);
  return peer ? proto::Raft::NewStub(peer->channel_of(peer->bulk)) : nullptr;
}

}  // namespace warren::cluster
