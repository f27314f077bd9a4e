// Peers: implements Wire over gRPC, with the listener and a Peer for every other member. Owned by
// the node, and destroyed after its reactors have stopped. Any thread.
#pragma once

#include <atomic>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

#include "broker/base/result.h"
#include "broker/peers/grpc/idle_channels.h"
#include "broker/peers/grpc/peer.h"
#include "broker/peers/grpc/server.h"
#include "broker/peers/grpc/snapshot_sender.h"
#include "broker/peers/wire.h"

namespace warren::peers {

class Peers final : public Wire {
 public:
  // Enables queries in both directions. `address` is host:port; port 0 picks a free port. Snapshots
  // are read from `database`, and are throttled while `awaited` reports that a client is waiting
  // for an entry.
  static Result<std::unique_ptr<Peers>> listen(const std::string& address,
                                               storage::Database& database, storage::ReadPool& pool,
                                               std::function<bool()> awaited, Badge badge = {});
  ~Peers() override;

  int port() const { return port_; }
  Credentials& credentials() { return credentials_; }
  // Enables streams in both directions. The receivers must remain valid until stop() has returned.
  void join(std::uint64_t cluster_id, NodeId self, Receiver& receiver, SnapshotReceiver& snapshots);
  // Returns a node whose version is too old to work with this one, if there is any.
  std::optional<PeerAddress> outdated_peer() const;
  // No callback runs after this returns.
  void stop();

  void set_peers(const std::vector<PeerAddress>& peers) override;
  void send(NodeId node, const std::vector<raft::Message>& urgent,
            const std::vector<raft::Message>& bulk) override;
  void send(NodeId node, const session::ToHosts& messages) override;
  void send(NodeId node, const session::ToClients& messages) override;
  void send_snapshot(SnapshotJob job) override { snapshots_.send(std::move(job)); }
  std::vector<NodeId> reachable_nodes() const override;
  std::vector<raft::UnheardNode> unheard_nodes() const override;
  bool reaches_leaders(NodeId node) const override;
  std::optional<BootTime> refused_for(NodeId node) const override;
  std::optional<BootTime> silent_for(NodeId node) const override;

 private:
  Peers(grpc::ServerBuilder& builder, storage::Database& database, storage::ReadPool& pool,
        std::function<bool()> awaited, Badge badge);
  std::shared_ptr<Peer> make_peer(const PeerAddress& address);
  void on_call(const PeerAddress& from, const std::string& caller);
  void dismiss_guests();
  void call(const Where& whom, std::string_view method, std::string request,
            Milliseconds time_limit, Replied done) override;
  Replied noting_timeout(const std::shared_ptr<Peer>& peer, Replied done) const;
  void call_at(const std::string& address, Calls::Way way, std::string request,
               Milliseconds time_limit, Replied done);
  // Uses the idle channel in `way`, or opens one if there is none or it is broken.
  void call_over(const Route& route, Calls::Way way, const std::string& request,
                 Peer::Clock::time_point deadline, const Replied& done);
  void probe_tls(const Peer& peer);
  std::shared_ptr<Peer> find(NodeId node) const;
  std::map<NodeId, std::shared_ptr<Peer>> all() const;
  Milliseconds tend();
  void tend_now();

  Poller poller_;
  Credentials credentials_;
  Server::Receivers receivers_;
  Server server_{poller_, credentials_, answers(), receivers_};
  Calls calls_{poller_, credentials_.guard()};
  NameResolver names_{[this] { tend_now(); }};
  IdleChannels idle_channels_;
  SnapshotSender snapshots_;
  int port_ = 0;
  std::atomic<bool> changed_{false};
  Peer::Clock::time_point tend_at_{};  // used only on the poller's thread
  // When the poller last ran, and since when it has run without a pause.
  std::atomic<Peer::Clock::time_point> polled_at_{Peer::Clock::now()};
  std::atomic<Peer::Clock::time_point> polls_since_{Peer::Clock::now()};
  mutable std::mutex mutex_;
  std::map<NodeId, std::shared_ptr<Peer>> peers_;
  std::set<NodeId> guests_;  // unlisted nodes, kept only while they are connected
};

}  // namespace warren::peers
