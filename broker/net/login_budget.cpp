#include "broker/net/login_budget.h"

#include <algorithm>
#include <vector>

#include "broker/net/connection_set.h"
#include "broker/runtime/log.h"

namespace warren::net {

namespace {

constexpr std::size_t arrival_bytes = 2048;
// The buffer, and the password or will that is copied from it while a back end is asked.
constexpr std::size_t copies_of_frame = 3;
// A client that was silent for long still gets this time for the rest of its first large frame.
constexpr Milliseconds time_for_frame{500};
constexpr Milliseconds login_sweep_period{100}, eviction_log_period{1000};

}  // namespace

bool LoginTicket::admit(Ready ready) {
  return !budget_ ||
         budget_->reserve(budget_->connections_, {this, connection_bytes_}, std::move(ready));
}

bool LoginTicket::reserve_input(std::size_t capacity, Ready ready) {
  return !budget_ || capacity <= LoginBudget::included_input_bytes ||
         budget_->reserve(budget_->frames_, {this, copies_of_frame * capacity}, std::move(ready));
}

void LoginTicket::release() {
  if (const std::shared_ptr<LoginBudget> budget = std::exchange(budget_, nullptr))
    budget->release(*this);
}

// Half of the pool is kept for clients that have sent something.
std::shared_ptr<LoginTicket> LoginBudget::add(std::size_t connection_bytes) {
  auto ticket = std::make_shared<LoginTicket>(shared_from_this(), ++last_id_, connection_bytes);
  if (!is_scarce(connections_)) {
    grant(connections_, {ticket.get(), connection_bytes});
  } else {
    while (!fits(arrivals_, {ticket.get(), arrival_bytes}))
      evict(*arrivals_.holders.begin()->second.ticket);
    grant(arrivals_, {ticket.get(), arrival_bytes});
  }
  watch();
  return ticket;
}

bool LoginBudget::is_scarce(const Pool& pool) const {
  return !pool.waiters.empty() || pool.used > limit_of(pool) / 2;
}

// The oldest holder may exceed the limit, so that holders never just wait for each other.
bool LoginBudget::fits(const Pool& pool, Claim claim) const {
  if (pool.holders.empty() || pool.holders.begin()->second.ticket == claim.ticket) return true;
  const auto holder = pool.holders.find(claim.ticket->id_);
  const std::size_t held = holder == pool.holders.end() ? 0 : holder->second.bytes;
  return claim.bytes <= held || pool.used - held + claim.bytes <= limit_of(pool);
}

// Small claims must not take, piece by piece, the room for which a newer connection waits.
bool LoginBudget::overtakes(const Pool& pool, Claim claim) {
  const std::uint64_t id = claim.ticket->id_;
  if (pool.waiters.empty() || pool.waiters.rbegin()->first <= id) return false;
  const auto holder = pool.holders.find(id);
  if (holder == pool.holders.end()) return true;
  return holder != pool.holders.begin() && claim.bytes > holder->second.bytes;
}

void LoginBudget::grant(Pool& pool, Claim claim) {
  LoginTicket& ticket = *claim.ticket;
  Claim& held = pool.holders.try_emplace(ticket.id_, Claim{&ticket}).first->second;
  const std::size_t bytes = std::max(held.bytes, claim.bytes);
  pool.used += bytes - std::exchange(held.bytes, bytes);
  if (pool.waiters.erase(ticket.id_) > 0) reactor_.post(std::exchange(ticket.ready_, nullptr));
  if (&pool != &connections_) return;
  ticket.is_admitted_ = true;
  arrivals_.used -= arrival_bytes * arrivals_.holders.erase(ticket.id_);
}

bool LoginBudget::reserve(Pool& pool, Claim claim, LoginTicket::Ready ready) {
  Milliseconds& stalled = claim.ticket->stalled_;
  if (!pool.holders.contains(claim.ticket->id_))
    stalled = std::min(stalled, max_stall - time_for_frame);
  const bool has_room = fits(pool, claim) && !overtakes(pool, claim);
  if (has_room) {
    grant(pool, claim);
  } else {
    claim.ticket->ready_ = std::move(ready);
    pool.waiters[claim.ticket->id_] = claim;
  }
  watch();
  return has_room;
}

void LoginBudget::release(LoginTicket& ticket) {
  if (ticket.ready_) reactor_.post(std::exchange(ticket.ready_, nullptr));
  for (Pool* pool : {&arrivals_, &connections_, &frames_}) {
    pool->waiters.erase(ticket.id_);
    if (const auto holder = pool->holders.extract(ticket.id_)) pool->used -= holder.mapped().bytes;
    serve_waiters(*pool);
  }
}

void LoginBudget::serve_waiters(Pool& pool) {
  if (!pool.holders.empty())
    if (const auto oldest = pool.waiters.find(pool.holders.begin()->first);
        oldest != pool.waiters.end())
      grant(pool, oldest->second);
  while (!pool.waiters.empty() && fits(pool, pool.waiters.rbegin()->second))
    grant(pool, pool.waiters.rbegin()->second);
}

void LoginBudget::watch() {
  if (!timer_.is_active() && (is_scarce(connections_) || is_scarce(frames_)))
    timer_.start_every(login_sweep_period, [this] { sweep(); });
}

// Only the time in which the server waits for a client counts against that client.
void LoginBudget::sweep() {
  const std::shared_ptr<LoginBudget> self = shared_from_this();  // tickets may be its last owners
  for (const auto& [id, holder] : connections_.holders)
    if (const auto connection = holder.ticket->connection_.lock();
        connection && connection->awaits_client())
      holder.ticket->stalled_ += login_sweep_period;
  for (Pool* pool : {&frames_, &connections_}) {
    serve_waiters(*pool);  // the watermark may have been raised
    evict_stalled(*pool);
  }
  if (evicted_ > 0 && reactor_.now() >= logged_at_ + eviction_log_period) {
    runtime::log_warning(
        "closed {} connections that were slow to log in, because new connections needed their "
        "memory. If they belong to real clients, raise vm_memory_high_watermark",
        std::exchange(evicted_, 0));
    logged_at_ = reactor_.now();
  }
  if (evicted_ == 0 && !is_scarce(connections_) && !is_scarce(frames_)) timer_.cancel();
}

void LoginBudget::evict_stalled(const Pool& pool) {
  if (pool.waiters.empty()) return;
  std::vector<std::uint64_t> stalled;
  for (const auto& [id, holder] : pool.holders)
    if (holder.ticket->stalled_ >= max_stall) stalled.push_back(id);
  for (const std::uint64_t id : stalled) {
    const auto holder = pool.holders.find(id);
    if (pool.waiters.empty() || holder == pool.holders.end()) continue;
    LoginTicket& ticket = *holder->second.ticket;
    if (const auto connection = ticket.connection_.lock();
        connection && connection->awaits_client())
      evict(ticket);
  }
}

void LoginBudget::evict(LoginTicket& ticket) {
  const std::shared_ptr<Connection> connection = ticket.connection_.lock();
  ticket.release();
  ++evicted_;
  if (connection) connection->close();
}

}  // namespace warren::net
