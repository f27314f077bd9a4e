// BodyAdmission: reserves memory for the bodies that one client is sending, and decides whether the
// client must wait for it. A client waits only before its first body, while it holds nothing, so
// clients cannot deadlock over half-received messages. Its further bodies go to Pool::interleaved
// while that has room, so that they keep no other client waiting. Owned by FlowControl; its
// reactor.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <utility>
#include "broker/service/callback_guard.h"
#include "broker/service/memory/memory_waiters.h"

namespace warren::service {

class BodyAdmission {
 public:
  // `admitted` is called when a wait has ended. `waiters` outlives it.
  BodyAdmission(std::shared_ptr<MemoryBudget> budget, MemoryWaiters& waiters,
                std::function<void()> admitted)
      : waiters_(waiters),
        admitted_(std::move(admitted)),
        charge_(budget, Pool::small_bodies),
        interleaved_(std::move(budget), Pool::interleaved) {}

  // False: the client is in the middle of other bodies, so it cannot wait, and it is at its own
  // limit or the pools are at theirs. The body must be refused.
  bool may_reserve(std::size_t bytes) const { return state_ == State::uncharged || fits(bytes); }
  // `pool` counts only for the first of the bodies that overlap.
  void reserve(std::size_t bytes, Pool pool) {
    bytes_ += bytes;
    if (bytes_ >= uncharged_bytes) request(pool);
  }
  void release(std::size_t bytes);

  // True while the client must not be read from.
  bool waits() const { return state_ == State::waiting; }
  // It holds memory that others may be waiting for.
  bool is_excessive() const { return charge_.is_excessive(); }
  std::size_t held_bytes() const { return charge_.bytes() + interleaved_.bytes(); }

 private:
  enum class State : std::uint8_t { uncharged, waiting, admitted };

  bool fits(std::size_t bytes) const;
  void request(Pool pool);
  void charge();

  MemoryWaiters& waiters_;
  const std::function<void()> admitted_;
  Charge charge_, interleaved_;
  std::size_t bytes_ = 0;
  std::size_t first_bytes_ = 0;  // with which it asked for admission
  State state_ = State::uncharged;
  CallbackGuard guard_;
};

}  // namespace warren::service
