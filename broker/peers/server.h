// Server: the cluster listener. It decides who gets each call that comes in: questions go to the
// part that has registered for them, streams to the receiver. Owned by Peers; any thread.
#pragma once

#include <grpcpp/server.h>
#include <cstdint>
#include <map>
#include <memory>
#include <mutex>
#include <string>

#include "broker/peers/credentials.h"
#include "broker/peers/snapshot_taker.h"
#include "broker/peers/wire.h"

namespace warren::peers {

class Server {
 public:
  // These must be set before the credentials admit anybody.
  struct Takers {
    Receiver* receiver = nullptr;
    SnapshotTaker* snapshots = nullptr;
    std::function<void(const PeerAddress&, const std::string& caller)> on_call;
  };

  Server(Poller& poller, Credentials& credentials, const Answers& answers, const Takers& takers)
      : poller_(poller), credentials_(credentials), answers_(answers), takers_(takers) {}

  // `builder` has made the poller's queue. Returns the port; 0: it cannot listen there.
  int listen(grpc::ServerBuilder& builder, const std::string& address);
  // Calls that still wait for an answer are cancelled: they would keep the listener open.
  void stop();
  // Calls that came in without the secret.
  void end_untrusted();
  // The newest stream from that node's sessions; null: it has none.
  std::shared_ptr<Stream> sessions_of(NodeId node) const;

 private:
  using Call = std::shared_ptr<IncomingCall>;

  void await_call();
  void on_call(const Call& call);
  void take_question(const Call& call);
  void take_raft(const Call& call, NodeId from);
  void take_sessions(const Call& call, NodeId from);
  void take_snapshot(const Call& call, std::uint64_t stream);
  // While another part of the node has it. Null from resume(): the server has stopped.
  std::uint64_t park(const Call& call);
  Call resume(std::uint64_t number);

  Poller& poller_;
  Credentials& credentials_;
  const Answers& answers_;
  const Takers& takers_;
  grpc::AsyncGenericService service_;
  std::unique_ptr<grpc::Server> server_;

  mutable std::mutex mutex_;
  std::map<NodeId, std::size_t> raft_streams_;
  std::map<NodeId, Call> sessions_;
  std::map<std::uint64_t, Call> parked_;
  std::vector<std::weak_ptr<IncomingCall>> untrusted_;
  std::atomic<std::uint64_t> last_number_{0};
  bool stopped_ = false;
};

}  // namespace warren::peers
