#include "broker/peers/peers.h"

#include <absl/synchronization/mutex.h>
#include <utility>

#include "broker/peers/questions.h"
#include "broker/peers/raft_codec.h"
#include "broker/peers/session_codec.h"

namespace warren::peers {

namespace {
constexpr Milliseconds tend_what_is_down{50};
}  // namespace

Peers::Peers(grpc::ServerBuilder& builder, storage::Database& database,
             std::function<bool()> awaited, Badge badge)
    : poller_(builder.AddCompletionQueue()),
      credentials_(std::move(badge)),
      snapshots_(
          database,
          [this](NodeId node) {
            const auto peer = find(node);
            if (!peer || !peer->is_up(Peer::bulk)) return Calls::Way();
            Calls::Way way = peer->way(Peer::bulk, snapshot_method);
            way.metadata =
                credentials_.guard().sign(way.method, std::move(way.metadata), *way.challenge);
            return way;
          },
          std::move(awaited)) {}

Result<std::unique_ptr<Peers>> Peers::listen(const std::string& address,
                                             storage::Database& database,
                                             std::function<bool()> awaited, Badge badge) {
  // Never undone: gRPC 1.51 aborts now and then as it ends its threads.
  grpc_init();
  // Debian's gRPC looks for deadlocks at each lock: a twentieth of the processor's time.
  absl::SetMutexDeadlockDetectionMode(absl::OnDeadlockCycle::kIgnore);
  grpc::ServerBuilder builder;
  std::unique_ptr<Peers> peers(new Peers(builder, database, std::move(awaited), std::move(badge)));
  peers->port_ = peers->server_.listen(builder, address);
  peers->poller_.start([&made = *peers] { return made.tend(); });
  if (peers->port_ != 0) return peers;
  return fail(ReplyCode::internal_error,
              "cannot listen on " + address +
                  " for the cluster: is the port taken, or the address not this host's? "
                  "See cluster.listener in warren.conf");
}

Peers::~Peers() {
  stop();
  poller_.stop();
}

void Peers::join(std::uint64_t cluster_id, NodeId self, Receiver& receiver,
                 SnapshotTaker& snapshots) {
  takers_ = {&receiver, &snapshots, std::bind_front(&Peers::on_call, this)};
  credentials_.set(cluster_id, self);
}

std::shared_ptr<Peer> Peers::make_peer(const PeerAddress& address) {
  return std::make_shared<Peer>(address, credentials_.metadata_to(address.node), calls_,
                                *takers_.receiver, [this] { changed_ = true; });
}

// A node that joined while this one was away may need its vote before the catalog can tell of it.
void Peers::on_call(const PeerAddress& from, const std::string& caller) {
  if (const std::lock_guard lock(mutex_); !peers_.contains(from.node) &&
                                          from.address.contains(':') &&
                                          from.node != credentials_.self()) {
    peers_[from.node] = make_peer(from);
    guests_.insert(from.node);
  }
  if (const auto peer = find(from.node)) peer->on_call(caller);
  changed_ = true;
}

void Peers::dismiss_guests() {
  const std::lock_guard lock(mutex_);
  std::erase_if(guests_, [this](NodeId node) {
    if (server_.sessions_of(node)) return false;
    peers_.extract(node).mapped()->retire();
    return true;
  });
}

void Peers::stop() {
  answers().clear();
  server_.stop();
  snapshots_.stop();
  for (const auto& [node, peer] : all())
    peer->retire();
  calls_.stop();
}

std::shared_ptr<Peer> Peers::find(NodeId node) const {
  const std::lock_guard lock(mutex_);
  const auto at = peers_.find(node);
  return at == peers_.end() ? nullptr : at->second;
}

std::map<NodeId, std::shared_ptr<Peer>> Peers::all() const {
  const std::lock_guard lock(mutex_);
  return peers_;
}

void Peers::set_peers(const std::vector<PeerAddress>& addresses) {
  std::unique_lock lock(mutex_);
  auto former = std::exchange(peers_, {});
  for (const PeerAddress& address : addresses) {
    if (address.node == credentials_.self()) continue;
    guests_.erase(address.node);
    if (const auto known = former.find(address.node);
        known != former.end() && known->second->address() == address)
      peers_.insert(former.extract(known));
    else
      peers_[address.node] = make_peer(address);
  }
  for (const NodeId guest : guests_)
    peers_.insert(former.extract(guest));
  lock.unlock();
  changed_ = true;
  for (const auto& [node, peer] : former)
    peer->retire();
  for (const auto& [node, peer] : all())
    peer->tend(Peer::Clock::now());
}

Milliseconds Peers::tend() {
  const auto now = Peer::Clock::now();
  if (changed_.exchange(false) || now >= tend_at_) {
    dismiss_guests();
    if (credentials_.guard().is_closed()) server_.end_untrusted();
    bool all_up = true;
    for (const auto& [node, peer] : all())
      all_up &= peer->tend(now);
    tend_at_ = now + (all_up ? Peer::sign_of_life_interval : tend_what_is_down);
  }
  return std::chrono::ceil<Milliseconds>(tend_at_ - now);
}

void Peers::send(NodeId node, const std::vector<raft::Message>& urgent,
                 const std::vector<raft::Message>& bulk) {
  const auto peer = find(node);
  if (peer && !urgent.empty()) peer->send(Peer::urgent, encode_batch(urgent));
  if (peer && !bulk.empty()) peer->send(Peer::bulk, encode_batch(bulk));
}

void Peers::send(NodeId node, const session::ToHosts& messages) {
  Slices frames;
  for (const auto& message : messages)
    add_frame(message, frames);
  if (const auto peer = find(node)) peer->send(Peer::sessions, std::move(frames));
}

void Peers::send(NodeId node, const session::ToClients& messages) {
  const auto stream = server_.sessions_of(node);
  if (!stream) return;
  Slices frames;
  std::vector<Slices> late;
  for (const auto& one : messages) {
    const auto* reply = std::get_if<session::Reply>(&one.message.body);
    add_frame(one, reply != nullptr && reply->any_order ? late.emplace_back() : frames);
  }
  if (frames.size() > 0) stream->send(std::move(frames));
  for (Slices& frame : late)
    stream->send(std::move(frame), Order::may_be_late);
}

void Peers::call(const Where& whom, std::string_view method, std::string request,
                 Milliseconds time_limit, Replied done) {
  if (const auto* address = std::get_if<std::string>(&whom))
    return calls_.ask({open_channel(*address), method}, std::move(request), time_limit,
                      std::move(done));
  const NodeId node = std::get<NodeId>(whom);
  if (node == credentials_.self()) return answers().answer(method, request, std::move(done));
  const auto peer = find(node);
  if (!peer) return done(std::nullopt);
  const Peer::Kind kind = method == Deliver::method ? Peer::bulk : Peer::urgent;
  calls_.ask(peer->way(kind, method), std::move(request), time_limit, std::move(done));
}

std::vector<NodeId> Peers::reachable_nodes() const {
  std::vector<NodeId> nodes{credentials_.self()};
  for (const auto& [node, peer] : all())
    if (peer->is_up(Peer::urgent)) nodes.push_back(node);
  return nodes;
}

bool Peers::reaches_leaders(NodeId node) const {
  const auto peer = find(node);
  return peer && peer->is_up(Peer::sessions);
}

std::optional<BootTime> Peers::refused_for(NodeId node) const {
  const auto peer = find(node);
  return peer ? peer->refused_for() : std::nullopt;
}

}  // namespace warren::peers
