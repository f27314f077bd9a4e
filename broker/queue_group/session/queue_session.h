// QueueSession: this node's end of a session with one queue group. After every reset it resends,
// reattaches and continues, so a failover does not lose, duplicate or reorder anything. There is
// one per group and incarnation of the node. Its owner finds the leader, transports its messages
// and calls turn(). Pure: one reactor.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <vector>

#include "broker/queue_group/session/session_consumers.h"

namespace warren::queue_group {

struct SessionReady {
  std::vector<session::ToHost> messages;
  std::optional<NodeId> seek;  // the owner must find the leader (this is a hint) and connect()
  bool ended = false;          // the group has ended this incarnation of the node
};

class SessionMoves;

class QueueSession {
 public:
  // Everything for clients is appended to `notifications`, which must outlive the session. For a
  // local group, `host` is the incarnation of its node.
  QueueSession(GroupId group, SessionId session, SessionConfig config, Notifications& notifications,
               Incarnation host = {});
  ~QueueSession();

  // Sets the index of the node's catalog, which later batches and requests carry.
  void set_catalog_index(CatalogIndex index) { catalog_index_ = std::max(catalog_index_, index); }
  void enable_compression() { commands_.enable_compression(); }

  void submit(std::vector<queue::ClientCommand> commands, Together together, BootTime now);
  bool writable() const { return writable_; }  // as last reported by notification::Room
  // The owner assigns increasing consumer numbers. A consume or get whose key is closed gets no
  // answer.
  void ask(AnyQuery query, Ticket ticket, BootTime now);
  void grant(const Credit& credit, BootTime now);
  // See SessionConsumers::pause().
  void pause_consumers(const std::shared_ptr<void>& pending, BootTime now) {
    consumers_.pause(pending, now);
  }
  void resume_consumers(BootTime now) { consumers_.resume(now); }
  // Cancels the key's consumers, drops its uploads and requeues the messages that it holds.
  // Answered once all earlier commands have an outcome. Fails with 541 at the request timeout or
  // when the session ends.
  void close(std::uint64_t key, Ticket ticket, BootTime now);
  // Answered once all earlier commands have an outcome. Fails like close(), but after `limit`.
  void await_decided(Ticket ticket, Milliseconds limit, BootTime now);

  SessionMoves& moves() { return *moves_; }
  // For a local group. Its owner passes these to a HoldRecorder before each turn: messages for an
  // unreachable host are not confirmed until their queues are recorded.
  HeldQueues& held() { return commands_.held(); }
  bool has_delivered_held() const { return commands_.has_delivered_held(); }
  // For a local group. Its owner passes each new catalog to this.
  RejectingQueues& rejecting() { return commands_.rejecting(); }
  // For queues that were deleted while their host cannot say so.
  void cancel_consumers(const std::function<bool(QueueId)>& is_deleted) {
    consumers_.cancel_where(is_deleted);
  }

  void connect(BootTime now);
  void disconnect(NodeId hint);
  void on_message(session::ToClient message, BootTime now);
  // Call when this node's incarnation has ended, or the group was lost with its host. By the next
  // turn every command has an outcome and every consumer is cancelled.
  void abandon(bool host_is_gone);

  // Call after each series of inputs, and every 10 to 100 ms unless rests() is true.
  SessionReady turn(BootTime now);
  session::ClientStream::Phase phase() const { return stream_.phase(); }
  bool rests() const;  // no command, request, close or held queue is pending
  bool idle() const;   // rests(), and there is no consumer, held message or upload

 private:
  struct Closing {
    Ticket ticket;
    std::uint64_t after = 0;  // the number of commands that must have an outcome first
    BootTime deadline{};
    // Cancels awaiting a reply. Deliveries that arrive before the replies must be requeued too.
    std::size_t cancels = 0;
  };

  template <typename Reply, typename Value>
  void read(const StreamRequest& request, Value Reply::* value, Ticket ticket);
  void flush_acks(BootTime now);
  void drain();
  void handle(session::Happening& happening);
  void notify_writable();

  const GroupId group_;
  const SessionConfig config_;
  Notifications& notifications_;
  session::ClientStream stream_;
  Holdings holdings_;
  SessionCommands commands_;
  SessionRequests requests_;
  SessionConsumers consumers_;
  const std::unique_ptr<SessionMoves> moves_;
  std::map<std::uint64_t, Closing> closings_;
  std::uint64_t last_closing_ = 0;
  CatalogIndex catalog_index_;
  BootTime now_{};
  bool writable_ = true;
  SessionReady ready_;
};

}  // namespace warren::queue_group
