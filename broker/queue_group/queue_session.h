// QueueSession: this node's end towards one group of queues. After every reset it sends again,
// attaches and goes on, so a failover loses, doubles and reorders nothing. One for each life of the
// node and group. Its owner finds the leader, carries its messages and turns it. Pure: one reactor.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "broker/queue_group/session_consumers.h"

namespace warren::queue_group {

struct SessionReady {
  std::vector<session::ToHost> messages;
  std::optional<NodeId> seek;  // find the leader, perhaps that node, and connect()
  bool ended = false;          // the group has ended this life of the node
};

class QueueSession {
 public:
  // All that programs are to hear is added to `news`, which outlives the session. `host`: the life
  // of a local group's node.
  QueueSession(GroupId group, SessionId session, SessionConfig config, GroupNews& news,
               Incarnation host = {});

  // The node's catalog, which batches and requests name from now on.
  void set_catalog_index(CatalogIndex index) { catalog_index_ = std::max(catalog_index_, index); }

  void submit(std::vector<queue::ClientCommand> commands, Together together, BootTime now);
  bool writable() const { return writable_; }  // as the last news::Room has said
  // The owner numbers consumers, rising. A consume or get whose key is closed gets no answer.
  void ask(Question question, Ticket ticket, BootTime now);
  void grant(const Credit& credit, BootTime now);
  // Cancels the key's consumers, drops its uploads and returns what it holds. Answered when all
  // that was submitted before is decided, or the request timeout has passed.
  void close(std::uint64_t key, Ticket ticket, BootTime now);
  // Answered likewise, within `limit`.
  void await_decided(Ticket ticket, Milliseconds limit, BootTime now);

  void connect(BootTime now);
  void disconnect(NodeId hint);
  void on_message(session::ToClient message, BootTime now);
  // This node's life is over, or the group is gone with its host. By the next turn every command
  // has its outcome, and every consumer is cancelled.
  void abandon(bool host_is_gone);

  // After each bout of inputs, and every 10 to 100 ms unless it rests.
  SessionReady turn(BootTime now);
  session::ClientStream::Phase phase() const { return stream_.phase(); }
  bool rests() const;  // it waits for nothing
  bool idle() const;   // and has no consumer, holding or upload

 private:
  struct Closing {
    Ticket ticket;
    std::uint64_t after = 0;  // so many commands must be decided
    BootTime deadline{};
    std::size_t cancels = 0;  // unanswered; what the leader had sent before returns behind them
  };

  template <typename Reply, typename Value>
  void read(const StreamRequest& request, Value Reply::* value, Ticket ticket);
  void drain();
  void handle(session::Happening& happening);
  void tell_room();

  const GroupId group_;
  const SessionConfig config_;
  GroupNews& news_;
  session::ClientStream stream_;
  Holdings holdings_;
  SessionCommands commands_;
  SessionRequests requests_;
  SessionConsumers consumers_;
  std::map<std::uint64_t, Closing> closings_;
  std::uint64_t last_closing_ = 0;
  CatalogIndex catalog_index_;
  BootTime now_{};
  bool writable_ = true;
  SessionReady ready_;
};

}  // namespace warren::queue_group
