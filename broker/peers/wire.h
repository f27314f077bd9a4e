// Wire: the interface through which the rest of a node communicates with other nodes. Peers
// implements it over gRPC, and the simulation over its own network. Any thread.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "broker/base/clock.h"
#include "broker/base/ids.h"
#include "broker/peers/handlers.h"
#include "broker/peers/snapshot_source.h"
#include "broker/session/messages.h"
#include "raft/message.h"

namespace warren::peers {

struct PeerAddress {
  NodeId node;
  std::string address;    // host:port of its cluster listener
  std::string name = {};  // only for the log; empty if the catalog does not list the node yet
  bool operator==(const PeerAddress& other) const {
    return node == other.node && address == other.address;
  }
};

enum class PeerEvent : std::uint8_t {
  raft_lost,      // the peer's process died, or the connection to it broke
  leaders_up,     // the stream from this node's sessions to the peer's leaders is up
  leaders_lost,   // that stream has ended
  sessions_lost,  // the stream from the peer's sessions; reported before a newer one's messages
};

// Receives what arrives on the streams, on any thread. An implementation must only post.
class Receiver {
 public:
  virtual ~Receiver() = default;
  virtual void receive(std::vector<raft::Message> messages) = 0;
  virtual void receive(NodeId from, session::ToHosts messages) = 0;
  virtual void receive(NodeId from, session::ToClients messages) = 0;
  virtual void on_peer(NodeId node, PeerEvent event) = 0;
};

struct SnapshotJob {
  GroupId group;
  raft::Term term;
  raft::MemberId to;
  std::function<void(raft::Index index, bool ok)> sent;  // called on any thread
  std::string to_name = {};                              // only for the log
  WithSnapshotSource with_source = {};
};

// A member, which may be this node, or whichever node listens at an address.
using Where = std::variant<NodeId, std::string>;

class Wire {
 public:
  virtual ~Wire() = default;

  // Sets the list of all members. A member whose address has changed is treated as a new peer.
  virtual void set_peers(const std::vector<PeerAddress>& peers) = 0;

  // Messages are dropped while the stream is down; Raft and the sessions resend them.
  virtual void send(NodeId node, const std::vector<raft::Message>& urgent,
                    const std::vector<raft::Message>& bulk) = 0;
  virtual void send(NodeId node, const session::ToHosts& messages) = 0;
  virtual void send(NodeId node, const session::ToClients& messages) = 0;
  virtual void send_snapshot(SnapshotJob job) = 0;

  virtual std::vector<NodeId> reachable_nodes() const = 0;  // this node comes first
  virtual bool reaches_leaders(NodeId node) const = 0;      // the stream for ToHosts is up
  // The peers that have sent nothing for longer than a healthy one would, and those that refuse
  // connections after their own streams were reset.
  virtual std::vector<raft::UnheardNode> unheard_nodes() const = 0;
  // Returns how long the node has been refusing connections, or nullopt if it is up or merely
  // silent.
  virtual std::optional<BootTime> refused_for(NodeId node) const = 0;
  // Returns how long a reachable node has left queries unanswered, or nullopt if it is not known to
  // hang.
  virtual std::optional<BootTime> silent_for(NodeId) const { return std::nullopt; }
  // The reachable nodes, without those that have been silent for `patience` or longer. Whatever a
  // client waits for asks only these.
  std::vector<NodeId> responsive_nodes(Milliseconds patience = Milliseconds(0)) const {
    std::vector<NodeId> nodes = reachable_nodes();
    std::erase_if(nodes, [&](NodeId node) { return silent_for(node) >= BootTime(patience); });
    return nodes;
  }

  // `done` runs on any thread, with nullopt if there was no reply in time. A query to this node
  // itself has no time limit.
  template <typename QueryType>
  void ask(const Where& whom, const typename QueryType::Request& request, Milliseconds time_limit,
           std::function<void(std::optional<typename QueryType::Reply>)> done) {
    call(whom, QueryType::method, request.SerializeAsString(), time_limit,
         [done = std::move(done)](const std::optional<std::string>& bytes) {
           typename QueryType::Reply reply;
           if (!bytes || !reply.ParseFromString(*bytes)) return done(std::nullopt);
           done(std::move(reply));
         });
  }
  Handlers& answers() { return handlers_; }

 private:
  virtual void call(const Where& whom, std::string_view method, std::string request,
                    Milliseconds time_limit, Replied done) = 0;

  Handlers handlers_;
};

}  // namespace warren::peers
