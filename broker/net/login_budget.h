// LoginBudget: bounds the memory of one reactor's connections that have not logged in, so that they
// cannot raise the memory alarm. It has three pools, each a share of the node's watermark:
//
//   arrivals      accepted sockets that wait for their first byte, and then for the next pool
//   connections   the state of the handshakes and of the protocol, and an ordinary input buffer
//   frames        larger input buffers, such as that for a CONNECT with a token or a will
//
// If the first is full, its oldest socket is closed. If one of the others is full, a connection
// waits without reading, and the newest goes first, so that a flood does not delay later clients.
// While any wait, those whose clients have kept the server waiting are closed.
// Shared by the listeners for clients; lives on its reactor.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <utility>

#include "broker/base/clock.h"
#include "broker/runtime/scheduler.h"
#include "broker/runtime/timer.h"

namespace warren::net {

class Connection;
class LoginBudget;

// LoginTicket: what one connection holds of the budget.
class LoginTicket {
 public:
  using Ready = std::function<void()>;

  LoginTicket(std::shared_ptr<LoginBudget> budget, std::uint64_t id, std::size_t connection_bytes)
      : budget_(std::move(budget)), id_(id), connection_bytes_(connection_bytes) {}
  ~LoginTicket() { release(); }
  LoginTicket(const LoginTicket&) = delete;
  LoginTicket& operator=(const LoginTicket&) = delete;

  // Names the connection that is closed if the ticket must give way.
  void attach(std::weak_ptr<Connection> connection) { connection_ = std::move(connection); }
  bool is_admitted() const { return is_admitted_; }

  // Both return true if the memory is reserved. Otherwise `ready` runs in a later turn, once it is
  // reserved or the ticket is released. REQUIRES: no earlier call is waiting.
  bool admit(Ready ready);
  bool reserve_input(std::size_t capacity, Ready ready);
  // The client has logged in, or the connection is closed. Later reservations succeed at once.
  void release();

 private:
  friend class LoginBudget;

  std::shared_ptr<LoginBudget> budget_;  // null once released
  const std::uint64_t id_;               // a later connection has a higher one
  const std::size_t connection_bytes_;
  std::weak_ptr<Connection> connection_;
  Ready ready_;
  Milliseconds stalled_{0};  // in total, while the budget was scarce
  bool is_admitted_ = false;
};

class LoginBudget : public std::enable_shared_from_this<LoginBudget> {
 public:
  // Longer than the round trips of a login over a slow link.
  static constexpr Milliseconds max_stall{2000};
  // A connection's own bytes include an input buffer for AMQP's default initial_frame_max.
  static constexpr std::size_t included_input_bytes = 8192 + 8;

  // Returns this reactor's share of the memory watermark, which may change.
  using Watermark = std::function<std::size_t()>;
  LoginBudget(runtime::Scheduler& reactor, Watermark watermark)
      : reactor_(reactor), watermark_(std::move(watermark)), timer_(reactor) {}

  // For a new connection, which needs `connection_bytes` until it has logged in. It is admitted at
  // once unless memory is scarce.
  std::shared_ptr<LoginTicket> add(std::size_t connection_bytes);

 private:
  friend class LoginTicket;

  struct Claim {
    LoginTicket* ticket = nullptr;
    std::size_t bytes = 0;
  };
  struct Pool {
    std::size_t divisor = 1;  // of the watermark
    std::size_t used = 0;
    std::map<std::uint64_t, Claim> holders, waiters;  // by ticket id
  };

  std::size_t limit_of(const Pool& pool) const { return watermark_() / pool.divisor; }
  bool is_scarce(const Pool& pool) const;
  bool fits(const Pool& pool, Claim claim) const;
  static bool overtakes(const Pool& pool, Claim claim);
  // Raises the ticket's bytes in the pool to those of the claim.
  void grant(Pool& pool, Claim claim);
  bool reserve(Pool& pool, Claim claim, LoginTicket::Ready ready);
  void release(LoginTicket& ticket);
  void serve_waiters(Pool& pool);
  void watch();
  void sweep();
  void evict_stalled(const Pool& pool);
  void evict(LoginTicket& ticket);

  runtime::Scheduler& reactor_;
  const Watermark watermark_;
  Pool arrivals_{16}, connections_{6}, frames_{16};
  std::uint64_t last_id_ = 0;
  runtime::Timer timer_;     // runs while a pool is scarce
  std::size_t evicted_ = 0;  // since the last log line
  BootTime logged_at_{0};
};

}  // namespace warren::net
