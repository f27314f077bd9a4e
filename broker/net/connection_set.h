// ConnectionSet: the connections that one listener has on one reactor, so that it can close them.
// It does not own them: each connection keeps itself alive and holds a ConnectionSlot. Shared by
// the listener and the slots; used on that reactor.
#pragma once

#include <boost/container/flat_map.hpp>
#include <cstdint>
#include <memory>
#include <utility>
#include <vector>

#include "broker/net/connection_limiter.h"

namespace warren::net {

class LoginTicket;

// What a listener needs from a protocol's connection.
class Connection {
 public:
  virtual ~Connection() = default;
  // The listener is stopping: begin the protocol's closing handshake, if it has one.
  virtual void shut_down() { close(); }
  // Close the stream at once.
  virtual void close() = 0;
  // Asked before the login: whether only the client keeps the connection from going on.
  virtual bool awaits_client() { return false; }
};

class ConnectionSet {
 public:
  using Id = std::uint64_t;

  explicit ConnectionSet(std::shared_ptr<ConnectionLimiter> limiter)
      : limiter_(std::move(limiter)) {}

  // Takes over an admission from the limiter. The new entry is idle. A ticket follows its
  // connection, and is released with it.
  Id add(Admission admission, const std::shared_ptr<LoginTicket>& ticket = nullptr);
  // These three ignore an entry that has been removed.
  void attach(Id id, const std::shared_ptr<Connection>& connection);
  void set_idle(Id id, bool idle);
  void remove(Id id);

  // Removes and closes the connection that has been idle longest. False if none is idle.
  bool evict_longest_idle();
  std::vector<std::shared_ptr<Connection>> connections() const;
  bool empty() const { return entries_.empty(); }
  std::uint32_t limit() const { return limiter_->limit(); }

 private:
  struct Entry {
    std::weak_ptr<Connection> connection;
    std::uint64_t idle_since = 0;  // a value of sequence_; 0: busy
    Admission admission = Admission::within_limit;
    std::weak_ptr<LoginTicket> ticket;
  };

  const std::shared_ptr<ConnectionLimiter> limiter_;
  boost::container::flat_map<Id, Entry> entries_;
  std::uint64_t sequence_ = 0;
};

// One connection's entry in its set. It counts against the limit until it is released or destroyed.
class ConnectionSlot {
 public:
  ConnectionSlot(std::shared_ptr<ConnectionSet> set, Admission admission,
                 std::shared_ptr<LoginTicket> ticket = nullptr)
      : set_(std::move(set)),
        id_(set_->add(admission, ticket)),
        admission_(admission),
        ticket_(std::move(ticket)) {}
  ConnectionSlot(ConnectionSlot&&) noexcept = default;
  ~ConnectionSlot() { release(); }

  ConnectionSet::Id id() const { return id_; }
  // True: the protocol must refuse the client, and may name limit() as the reason.
  bool is_over_limit() const { return admission_ == Admission::over_limit; }
  std::uint32_t limit() const { return set_->limit(); }
  // Only an idle connection can be evicted.
  void set_idle(bool idle) { set_->set_idle(id_, idle); }
  // Names the connection that has taken the slot over from another.
  void attach(const std::shared_ptr<Connection>& connection) { set_->attach(id_, connection); }
  // Null if the listener has no LoginBudget.
  const std::shared_ptr<LoginTicket>& login_ticket() const { return ticket_; }
  void release() {
    if (set_) set_->remove(id_);
  }

 private:
  std::shared_ptr<ConnectionSet> set_;  // null after a move
  ConnectionSet::Id id_;
  Admission admission_;
  std::shared_ptr<LoginTicket> ticket_;
};

}  // namespace warren::net
