// Wire: all that the rest of a node knows of the way to other nodes. Peers implements it over gRPC,
// and the simulation over its own network. Any thread.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "broker/base/clock.h"
#include "broker/base/ids.h"
#include "broker/peers/answers.h"
#include "broker/session/messages.h"
#include "raft/message.h"

namespace warren::peers {

struct PeerAddress {
  NodeId node;
  std::string address;  // host:port of its cluster listener
  bool operator==(const PeerAddress&) const = default;
};

enum class PeerEvent : std::uint8_t {
  raft_lost,      // its process died, or the connection to it
  leaders_up,     // the stream from this node's sessions to its leaders
  leaders_lost,   //
  sessions_lost,  // the stream from its sessions; told before anything that a newer one brings
};

// Hears what the streams bring, on any thread. It only posts.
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
  bool may_leave_out = false;  // entries that an earlier one brought there
  std::function<void(raft::Index index, bool ok)> sent;  // on any thread
};

// A member, which may be this node; or whoever listens at an address.
using Where = std::variant<NodeId, std::string>;

class Wire {
 public:
  virtual ~Wire() = default;

  // All members. A changed address is a new peer.
  virtual void set_peers(const std::vector<PeerAddress>& peers) = 0;

  // Dropped while the stream is down: Raft and the sessions send again.
  virtual void send(NodeId node, const std::vector<raft::Message>& urgent,
                    const std::vector<raft::Message>& bulk) = 0;
  virtual void send(NodeId node, const session::ToHosts& messages) = 0;
  virtual void send(NodeId node, const session::ToClients& messages) = 0;
  virtual void send_snapshot(SnapshotJob job) = 0;

  virtual std::vector<NodeId> reachable_nodes() const = 0;  // this one first
  virtual bool reaches_leaders(NodeId node) const = 0;      // ToHosts have a stream
  // For how long connecting to the node has failed at once; nothing: it is up, or silent.
  virtual std::optional<BootTime> refused_for(NodeId node) const = 0;

  // `done` comes on any thread; nothing: there was no answer in time. A question to this node
  // itself has no time limit.
  template <typename Question>
  void ask(const Where& whom, const typename Question::Request& request, Milliseconds time_limit,
           std::function<void(std::optional<typename Question::Reply>)> done) {
    call(whom, Question::method, request.SerializeAsString(), time_limit,
         [done = std::move(done)](const std::optional<std::string>& octets) {
           typename Question::Reply reply;
           if (!octets || !reply.ParseFromString(*octets)) return done(std::nullopt);
           done(std::move(reply));
         });
  }
  Answers& answers() { return answers_; }

 private:
  virtual void call(const Where& whom, std::string_view method, std::string request,
                    Milliseconds time_limit, Replied done) = 0;

  Answers answers_;
};

}  // namespace warren::peers
