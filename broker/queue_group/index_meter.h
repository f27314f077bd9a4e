// IndexMeter: reports the memory that one state needs for the index of its stored messages, so that
// the node's watermark can follow it. No result depends on it. Owned by that state; one thread at a
// time. docs/production/memory.md.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <utility>

#include "broker/queue/state/machine.h"

namespace warren::queue_group {

// Receives the changes of all of a node's meters, in bytes, on any thread. May be empty.
using IndexGauge = std::function<void(std::int64_t change)>;

class IndexMeter {
 public:
  explicit IndexMeter(IndexGauge gauge) : gauge_(std::move(gauge)) {}
  ~IndexMeter() { set(0); }
  IndexMeter(const IndexMeter&) = delete;
  IndexMeter& operator=(const IndexMeter&) = delete;

  // Call it after each change. A measurement visits all queues and pages, so it is repeated only
  // when the number of stored messages has changed by much more than that costs.
  // `waiting_bytes` are restored, but not yet part of the machine.
  void follow(const queue::Machine& machine, std::size_t waiting_bytes);
  void set(std::size_t bytes);

 private:
  static constexpr std::uint64_t least_step = 16'384;

  void measure(const queue::Machine& machine, std::uint64_t count);

  const IndexGauge gauge_;
  std::size_t bytes_ = 0, measured_bytes_ = 0;
  std::uint64_t measured_count_ = 0, step_ = least_step;
};

}  // namespace warren::queue_group
