// RequestBudget: the memory that all requests and responses of the HTTP API may hold together.
// Each request has one Reservation in it. Owned by the server; lives on its reactor.
#pragma once

#include <boost/asio/awaitable.hpp>
#include <cstddef>
#include <memory>
#include <optional>
#include <utility>

#include "broker/base/clock.h"
#include "broker/service/memory/memory_budget.h"

namespace warren::http {

// An eighth is kept for small reservations, so that a large import or stalled readers of long
// listings do not lock an operator out.
struct RequestBudget {
  struct Pool {
    std::size_t limit = 0, used = 0;  // bytes
  };

  RequestBudget(std::size_t bytes, Milliseconds longest_wait)
      : small{bytes / 8}, general{bytes - bytes / 8}, max_wait(longest_wait) {}

  Pool small, general;
  // Counts `general` in the node's budget, once the node serves clients.
  std::optional<service::Charge> node_charge;
  std::size_t held_by_waiters = 0;  // bytes of `general` whose requests wait for more
  const Milliseconds max_wait;
};

class Reservation {
 public:
  // Up to this size a request is covered by the limit of connections, and never waits.
  static constexpr std::size_t free_bytes = 64u << 10;

  explicit Reservation(std::shared_ptr<RequestBudget> budget) : budget_(std::move(budget)) {}
  ~Reservation() { set(0); }
  Reservation(const Reservation&) = delete;
  Reservation& operator=(const Reservation&) = delete;

  // The most that one request can reserve.
  std::size_t largest() const { return budget_->general.limit; }
  // Grows to at least `bytes`, capped at largest(). False: other requests hold too much.
  bool try_reserve(std::size_t bytes);
  // The same, but it may overdraw a budget that is not overdrawn yet.
  bool try_overdraw(std::size_t bytes);
  // As try_reserve, but waits until the budget's `max_wait` is over. If all that hold memory wait
  // for more, one of them overdraws the budget, so that they finish in turn.
  boost::asio::awaitable<bool> reserve(std::size_t bytes);
  // Records memory that is already in use. If that overdraws the budget, other requests wait.
  void set(std::size_t bytes);

 private:
  // Returns null if no pool has room.
  RequestBudget::Pool* pool_for(std::size_t bytes) const;

  const std::shared_ptr<RequestBudget> budget_;
  RequestBudget::Pool* pool_ = nullptr;  // null: nothing is charged
  std::size_t bytes_ = 0;
};

}  // namespace warren::http
