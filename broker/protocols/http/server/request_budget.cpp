#include "broker/protocols/http/server/request_budget.h"

#include <algorithm>
#include <boost/asio/as_tuple.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/this_coro.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <chrono>

namespace warren::http {

namespace {

constexpr Milliseconds retry_every{10};

}  // namespace

RequestBudget::Pool* Reservation::pool_for(std::size_t bytes) const {
  const auto has_room = [&](const RequestBudget::Pool& pool) {
    return pool.used - (&pool == pool_ ? bytes_ : 0) + bytes <= pool.limit;
  };
  if (bytes <= budget_->small.limit / 16 && has_room(budget_->small)) return &budget_->small;
  if (!has_room(budget_->general)) return nullptr;
  // One request at a time never waits for AMQP clients, because it may be what ends an overload.
  const std::size_t held = pool_ == &budget_->general ? bytes_ : 0;
  const std::optional<service::Charge>& node = budget_->node_charge;
  const bool node_is_full =
      node && node->budget().is_exhausted(service::Pool::http, bytes - std::min(bytes, held));
  return node_is_full && budget_->general.used > held ? nullptr : &budget_->general;
}

bool Reservation::try_reserve(std::size_t bytes) {
  bytes = std::min(bytes, largest());
  if (bytes <= std::max(bytes_, free_bytes)) return true;
  if (pool_for(bytes) == nullptr) return false;
  set(bytes);
  return true;
}

bool Reservation::try_overdraw(std::size_t bytes) {
  if (try_reserve(bytes)) return true;
  if (budget_->general.used > budget_->general.limit) return false;
  set(bytes);
  return true;
}

boost::asio::awaitable<bool> Reservation::reserve(std::size_t bytes) {
  if (try_reserve(bytes)) co_return true;
  const auto deadline = std::chrono::steady_clock::now() + budget_->max_wait;
  boost::asio::steady_timer timer(co_await boost::asio::this_coro::executor);
  const std::size_t held = pool_ == &budget_->general ? bytes_ : 0;
  while (std::chrono::steady_clock::now() < deadline) {
    if (held > 0 && budget_->held_by_waiters + held == budget_->general.used) {
      set(std::min(bytes, largest()));
      co_return true;
    }
    timer.expires_after(retry_every);
    budget_->held_by_waiters += held;
    co_await timer.async_wait(boost::asio::as_tuple(boost::asio::use_awaitable));
    budget_->held_by_waiters -= held;
    if (try_reserve(bytes)) co_return true;
  }
  co_return false;
}

void Reservation::set(std::size_t bytes) {
  if (pool_ != nullptr) pool_->used -= bytes_;
  pool_ = nullptr;
  bytes_ = 0;
  if (bytes > free_bytes) {
    RequestBudget::Pool* with_room = pool_for(bytes);
    pool_ = with_room != nullptr ? with_room : &budget_->general;
    bytes_ = bytes;
    pool_->used += bytes;
  }
  if (budget_->node_charge) budget_->node_charge->set(budget_->general.used);
}

}  // namespace warren::http
