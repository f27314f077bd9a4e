// MemoryBudget: the bytes that all clients of a node hold in buffers whose size they control. It is
// divided into pools, so that one kind of load does not stop the others: consumers that do not read
// leave room for publishers. It only counts; the owner of each buffer decides what happens at a
// limit. One for the node; any thread. docs/internals/design.md, "One budget a node".
#pragma once

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <utility>

#include "broker/base/result.h"

namespace warren::service {

Error no_memory_for(const char* objects);

enum class Pool : std::uint8_t {
  small_bodies,  // messages and frames of up to 128 KiB that are being received
  large_bodies,  // the current part of larger messages
  interleaved,   // bodies that a client begins while its first one is unfinished
  replies,       // direct replies until the caller takes them, and bodies that will be returned
  unrouted,      // publishes that wait for a routing lease
  pending,       // work that waits for the cluster: parts, publishes, pipelined frames
  alarm,         // what was published during an alarm to let a client finish other work
  transactions,  // publishes that wait for tx.commit
  fetches,       // parts of large bodies that were requested for consumers
  output,        // deliveries and answers that sockets have not taken
  http,          // large requests and responses of the HTTP API
  shovels,       // their messages, and the connection buffers of those that have a backlog
  conversions,   // batches that are unpacked or converted for readers of another protocol
  requests,      // of Kafka's clients, until they are answered
  cleaner,       // the map of keys with which a compacted topic is being cleaned
  count
};
inline constexpr std::size_t pool_count = std::to_underlying(Pool::count);

// A buffer below this size is not charged and never waits for the budget, so that small messages
// flow under any load and cost no atomic operation.
inline constexpr std::size_t uncharged_bytes = 16u << 10;

class MemoryBudget {
 public:
  // The pools are fixed fractions of the node's high watermark, without its index_room().
  void set_watermark(std::uint64_t bytes) { watermark_.store(bytes, std::memory_order_relaxed); }
  std::uint64_t watermark() const { return watermark_.load(std::memory_order_relaxed); }
  // By how much the watermark has grown for the index of stored messages.
  void set_index_room(std::uint64_t bytes) { index_room_.store(bytes, std::memory_order_relaxed); }
  std::uint64_t index_room() const { return index_room_.load(std::memory_order_relaxed); }
  // True while the node has a memory alarm that would end if stalled consumers were closed.
  void set_alarm_due_to_output(bool due) {
    alarm_due_to_output_.store(due, std::memory_order_relaxed);
  }
  // True while the process is close to the size at which the system would kill it. The pools then
  // stop growing, and so does the catalog.
  void set_critical(bool critical) { is_critical_.store(critical, std::memory_order_relaxed); }
  bool is_critical() const { return is_critical_.load(std::memory_order_relaxed); }
  // True when it is closer still. Until then, consumers can connect and empty their queues.
  void set_refuses_clients(bool refuses) {
    refuses_clients_.store(refuses, std::memory_order_relaxed);
  }
  bool refuses_clients() const { return refuses_clients_.load(std::memory_order_relaxed); }
  // The bytes that the process may still take before its memory is critical. They limit
  // Pool::output, which reads from the store can fill between two measurements.
  void set_headroom(std::uint64_t bytes);
  // Precedes the creation of `objects` that no pool counts, such as "channels". Error: 506.
  Result<void> check_growth(const char* objects) const;

  std::uint64_t used(Pool pool) const {
    return used_[std::to_underlying(pool)].load(std::memory_order_relaxed);
  }
  // The soft limit: clients wait, or buffer less.
  bool is_full(Pool pool) const;
  // The hard limit, reached with `more` bytes: work is refused.
  bool is_exhausted(Pool pool, std::uint64_t more = 0) const;
  // Clients that do not read their output are closed at the hard limit of Pool::output, and already
  // at its soft limit while that output keeps the alarm on.
  bool evicts_stalled_readers() const {
    return alarm_due_to_output_.load(std::memory_order_relaxed) ? is_full(Pool::output)
                                                                : is_exhausted(Pool::output);
  }
  // The bytes that are left below the hard limit. Memory above the soft limits comes from one
  // reserve, so a pool has less room while other pools use that reserve.
  std::uint64_t room(Pool pool) const;
  // The same, as if the other pools were empty.
  std::uint64_t room_alone(Pool pool) const;
  // The most that the unfinished bodies of one client reserve, unless it has only one. The part
  // that does not fit into Pool::interleaved is too small to stop other clients.
  std::uint64_t client_limit() const;
  // May a client begin a new body or fetch in this pool? The pools that it feeds need room too.
  bool admits(Pool pool) const;

 private:
  friend class Charge;

  std::atomic<std::uint64_t> watermark_{384u << 20}, index_room_{0}, output_limit_{UINT64_MAX};
  std::atomic<bool> alarm_due_to_output_{false}, is_critical_{false}, refuses_clients_{false};
  std::array<std::atomic<std::uint64_t>, pool_count> used_{};
};

// Charge: the size of one buffer, counted in a pool until it is destroyed. The pool lags behind by
// less than uncharged_bytes. One thread at a time.
class Charge {
 public:
  Charge(std::shared_ptr<MemoryBudget> budget, Pool pool)
      : budget_(std::move(budget)), pool_(pool) {}
  ~Charge() { set(0); }
  Charge(const Charge&) = delete;
  Charge& operator=(const Charge&) = delete;

  std::size_t bytes() const { return bytes_; }
  Pool pool() const { return pool_; }
  const MemoryBudget& budget() const { return *budget_; }
  // The pool is full, and this buffer is large enough to matter.
  bool is_excessive() const { return bytes_ >= uncharged_bytes && budget_->is_full(pool_); }

  void set(std::size_t bytes) {
    bytes_ = bytes;
    const std::size_t lag = bytes > counted_ ? bytes - counted_ : counted_ - bytes;
    if (lag >= uncharged_bytes || (bytes == 0 && lag > 0)) count();
  }
  // A negative value subtracts.
  void add(std::int64_t bytes) { set(bytes_ + static_cast<std::size_t>(bytes)); }
  void move_to(Pool pool);

 private:
  void count();

  const std::shared_ptr<MemoryBudget> budget_;
  std::size_t bytes_ = 0, counted_ = 0;
  Pool pool_;
};

}  // namespace warren::service
