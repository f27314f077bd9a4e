#include "broker/peers/grpc/peers.h"

#include <absl/synchronization/mutex.h>
#include <algorithm>
#include <utility>

#include "broker/peers/ask_log.h"
#include "broker/peers/fetch_entry.h"
#include "broker/peers/grpc/grpc_version.h"
#include "broker/peers/queries.h"
#include "broker/peers/raft_codec.h"
#include "broker/peers/session_codec.h"
#include "broker/runtime/aligned_wait.h"
#include "broker/runtime/system_clock.h"

namespace warren::peers {

namespace {
constexpr Milliseconds tend_what_is_down{50};
// Both are somewhat longer than the keepalive interval.
constexpr Milliseconds unheard_after{600}, poller_paused_after{700};
}  // namespace

Peers::Peers(grpc::ServerBuilder& builder, storage::Database& database, storage::ReadPool& pool,
             std::function<bool()> awaited, Badge badge)
    : poller_(builder.AddCompletionQueue()),
      credentials_(std::move(badge)),
      snapshots_(
          database, pool,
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
                                             storage::Database& database, storage::ReadPool& pool,
                                             std::function<bool()> awaited, Badge badge) {
  // Never shut down, because gRPC 1.51 occasionally aborts while it stops its threads.
  grpc_init();
  warn_if_grpc_is_untested();
  // Debian's gRPC checks for deadlocks at every lock, which costs 5 % of the CPU time.
  absl::SetMutexDeadlockDetectionMode(absl::OnDeadlockCycle::kIgnore);
  grpc::ServerBuilder builder;
  std::unique_ptr<Peers> peers(
      new Peers(builder, database, pool, std::move(awaited), std::move(badge)));
  peers->port_ = peers->server_.listen(builder, address);
  peers->poller_.start([&made = *peers] { return made.tend(); });
  if (peers->port_ != 0) return peers;
  return fail(ReplyCode::internal_error,
              "cannot listen on " + address +
                  " for the cluster: the port is in use, or the address does not belong to this "
                  "host. Check cluster.listener");
}

Peers::~Peers() {
  stop();
  poller_.stop();
}

void Peers::join(std::uint64_t cluster_id, NodeId self, Receiver& receiver,
                 SnapshotReceiver& snapshots) {
  receivers_ = {&receiver, &snapshots, std::bind_front(&Peers::on_call, this)};
  credentials_.set(cluster_id, self);
}

std::shared_ptr<Peer> Peers::make_peer(const PeerAddress& address) {
  return std::make_shared<Peer>(address, credentials_.metadata_to(address.node),
                                Peer::Parts{calls_, names_, *receivers_.receiver,
                                            credentials_.tls(), credentials_.min_peer_level()},
                                [this] { changed_ = true; });
}

// Accepts unknown callers as guests: a node that joined while this one was down may need its vote
// before the catalog here lists that node.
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
  names_.stop();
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
  credentials_.tls().set_members(addresses);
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
  for (const auto& [node, peer] : former)
    peer->retire();
  tend_now();
}

// Tends the peers on the calling thread, because the poller may be asleep.
void Peers::tend_now() {
  changed_ = true;
  for (const auto& [node, peer] : all())
    peer->tend(Peer::Clock::now());
}

Milliseconds Peers::tend() {
  const auto now = Peer::Clock::now();
  if (now - polled_at_.load() > poller_paused_after) polls_since_ = now;
  polled_at_.store(now, std::memory_order_release);
  if (changed_.exchange(false) || now >= tend_at_) {
    dismiss_guests();
    idle_channels_.close_expired(now);
    server_.end_untrusted();
    bool all_up = true;
    auto next = now + runtime::aligned_wait(Peer::keepalive_interval, runtime::wall_ms_now());
    for (const auto& [node, peer] : all()) {
      all_up &= peer->tend(now);
      all_up &= peer->check_silence(server_.heard_from(node), now);
      // A late keepalive would make the link look broken.
      next = std::min(next, peer->keepalive_due());
      probe_tls(*peer);
    }
    tend_at_ = all_up ? next : std::min(next, now + tend_what_is_down);
  }
  return std::chrono::ceil<Milliseconds>(tend_at_ - now);
}

// Finds out on a separate connection whether TLS would work, so that a failure disturbs nothing.
void Peers::probe_tls(const Peer& peer) {
  std::optional<Route> route = peer.route();
  if (!route || !credentials_.tls().take_probe(route->address)) return;
  route->material = credentials_.tls().material();
  call_over(*route, {nullptr, Probe::method, credentials_.metadata_to(peer.address().node)}, {},
            Peer::Clock::now() + TlsLinks::probe_interval, [](const auto&) {});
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
    return call_at(*address, {nullptr, method}, std::move(request), time_limit, std::move(done));
  const NodeId node = std::get<NodeId>(whom);
  if (node == credentials_.self()) return answers().answer(method, request, std::move(done));
  const auto peer = find(node);
  if (!peer) return done(std::nullopt);
  const bool is_bulk = method == Deliver::method || method == FetchEntry::method ||
                       method == History::method || method == AskLog::method;
  const Calls::Way way = peer->way(is_bulk ? Peer::bulk : Peer::urgent, method);
  if (way.channel)
    return calls_.ask(way, std::move(request), time_limit, noting_timeout(peer, std::move(done)));
  call_at(peer->address().address, {nullptr, method, way.metadata}, std::move(request), time_limit,
          std::move(done));
}

Replied Peers::noting_timeout(const std::shared_ptr<Peer>& peer, Replied done) const {
  return [this, peer, asked = Peer::Clock::now(),
          done = std::move(done)](std::optional<std::string> reply) {
    if (!reply) peer->on_timeout(asked, server_.heard_from(peer->address().node));
    done(std::move(reply));
  };
}

// The lookup counts towards the time limit. If it takes longer, the next query uses its result.
void Peers::call_at(const std::string& address, Calls::Way way, std::string request,
                    Milliseconds time_limit, Replied done) {
  // A member that connected to this node is reachable without its name, which may stay unresolvable
  // for a long time.
  if (!names_.known(address))
    for (const auto& [node, peer] : all()) {
      if (peer->address().address != address || !peer->is_up(Peer::urgent)) continue;
      Calls::Way connected = peer->way(Peer::urgent, way.method);
      if (!connected.channel) continue;
      connected.metadata = std::move(way.metadata);
      names_.refresh(address);
      return calls_.ask(connected, std::move(request), time_limit, std::move(done));
    }
  auto ask = [this, address, way = std::move(way), request = std::move(request),
              done = std::move(done),
              deadline = Peer::Clock::now() + time_limit](const auto& target) mutable {
    if (!target) return done(std::nullopt);
    Route route = credentials_.tls().route_to(address, *target);
    // An address in cluster.join may be an alias for any node. The answer names that node's own
    // address, which later queries use and check.
    route.checks_host = way.method != Probe::method || credentials_.tls().is_member(address);
    way.channel = idle_channels_.take(route);
    call_over(route, std::move(way), request, deadline, done);
  };
  names_.resolve(address, time_limit, std::move(ask));
}

void Peers::call_over(const Route& route, Calls::Way way, const std::string& request,
                      Peer::Clock::time_point deadline, const Replied& done) {
  const auto next_route = std::make_shared<std::optional<Route>>();
  if (route.material) credentials_.add_address(way.metadata);
  Calls::Way attempt = way;
  const bool is_reused = std::exchange(way.channel, nullptr) != nullptr;
  if (!is_reused) attempt.channel = open_channel(route);
  attempt.on_status = [=, this, channel = attempt.channel](const grpc::Status& status) {
    if (status.ok()) {
      credentials_.tls().on_success(route);
      if (route.material) idle_channels_.put(route, channel, Peer::Clock::now());
    } else if (is_reused && status.error_code() == grpc::StatusCode::UNAVAILABLE) {
      *next_route = route;
    } else if (status.error_code() != grpc::StatusCode::UNAUTHENTICATED &&
               credentials_.tls().on_error(route, status.error_message())) {
      *next_route = Route{route.address, route.target, nullptr};
    }
  };
  calls_.ask(attempt, request, std::chrono::ceil<Milliseconds>(deadline - Peer::Clock::now()),
             [=, this](std::optional<std::string> reply) {
               if (!*next_route) return done(std::move(reply));
               call_over(**next_route, way, request, deadline, done);
             });
}

std::vector<NodeId> Peers::reachable_nodes() const {
  std::vector<NodeId> nodes{credentials_.self()};
  for (const auto& [node, peer] : all())
    if (peer->is_up(Peer::urgent)) nodes.push_back(node);
  return nodes;
}

// Only the time in which this node was listening counts, because it may have been frozen itself.
std::vector<raft::UnheardNode> Peers::unheard_nodes() const {
  const auto now = Peer::Clock::now();
  const bool is_paused = now - polled_at_.load() > poller_paused_after;
  const auto listens_since = is_paused ? now : polls_since_.load();
  std::vector<raft::UnheardNode> unheard;
  for (const auto& [node, peer] : all()) {
    const auto heard = std::max(server_.heard_from(node).anything, listens_since);
    const Milliseconds silence = std::clamp<Milliseconds>(
        std::chrono::floor<Milliseconds>(now - heard), Milliseconds(0), std::chrono::days(1));
    const bool refuses = peer->refused_for() && !server_.sessions_of(node);
    if (refuses || silence >= unheard_after)
      unheard.push_back({node.value, static_cast<std::uint32_t>(silence.count()), refuses});
  }
  return unheard;
}

std::optional<PeerAddress> Peers::outdated_peer() const {
  for (const auto& [node, peer] : all())
    if (peer->is_outdated()) return peer->address();
  return std::nullopt;
}

bool Peers::reaches_leaders(NodeId node) const {
  const auto peer = find(node);
  return peer && peer->is_up(Peer::sessions);
}

std::optional<BootTime> Peers::refused_for(NodeId node) const {
  const auto peer = find(node);
  return peer ? peer->refused_for() : std::nullopt;
}

std::optional<BootTime> Peers::silent_for(NodeId node) const {
  const auto peer = find(node);
  return peer ? peer->silent_for() : std::nullopt;
}

}  // namespace warren::peers
