// Peers: the Wire over gRPC: the listener, and a Peer for every other member. Owned by the node,
// and destroyed after its reactors have stopped. Any thread.
#pragma once

#include <atomic>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

#include "broker/base/result.h"
#include "broker/peers/peer.h"
#include "broker/peers/server.h"
#include "broker/peers/snapshot_sender.h"
#include "broker/peers/wire.h"

namespace warren::peers {

class Peers final : public Wire {
 public:
  // Questions go both ways from now on. `address`: host:port, and port 0 picks one. Snapshots are
  // read from `database`, and leave room while `awaited` says that somebody waits for an entry.
  static Result<std::unique_ptr<Peers>> listen(const std::string& address,
                                               storage::Database& database,
                                               std::function<bool()> awaited, Badge badge = {});
  ~Peers() override;

  int port() const { return port_; }
  Credentials& credentials() { return credentials_; }
  // Streams go both ways from now on. The takers outlive stop().
  void join(std::uint64_t cluster_id, NodeId self, Receiver& receiver, SnapshotTaker& snapshots);
  // Nobody is called after it.
  void stop();

  void set_peers(const std::vector<PeerAddress>& peers) override;
  void send(NodeId node, const std::vector<raft::Message>& urgent,
            const std::vector<raft::Message>& bulk) override;
  void send(NodeId node, const session::ToHosts& messages) override;
  void send(NodeId node, const session::ToClients& messages) override;
  void send_snapshot(SnapshotJob job) override { snapshots_.send(std::move(job)); }
  std::vector<NodeId> reachable_nodes() const override;
  bool reaches_leaders(NodeId node) const override;
  std::optional<BootTime> refused_for(NodeId node) const override;

 private:
  Peers(grpc::ServerBuilder& builder, storage::Database& database, std::function<bool()> awaited,
        Badge badge);
  std::shared_ptr<Peer> make_peer(const PeerAddress& address);
  void on_call(const PeerAddress& from, const std::string& caller);
  void dismiss_guests();
  void call(const Where& whom, std::string_view method, std::string request,
            Milliseconds time_limit, Replied done) override;
  std::shared_ptr<Peer> find(NodeId node) const;
  std::map<NodeId, std::shared_ptr<Peer>> all() const;
  Milliseconds tend();

  Poller poller_;
  Credentials credentials_;
  Server::Takers takers_;
  Server server_{poller_, credentials_, answers(), takers_};
  Calls calls_{poller_, credentials_.guard()};
  SnapshotSender snapshots_;
  int port_ = 0;
  std::atomic<bool> changed_{false};
  Peer::Clock::time_point tend_at_{};  // the poller's
  mutable std::mutex mutex_;
  std::map<NodeId, std::shared_ptr<Peer>> peers_;
  std::set<NodeId> guests_;  // peers only for as long as they call
};

}  // namespace warren::peers
