// ByteWindow: limits the deliveries that a consumer's socket has not taken yet, by the rules that a
// leader applies to the consumers of a session (queue::DispatcherConfig). Pure.
#pragma once

#include <cstdint>

#include "broker/base/fifo.h"
#include "broker/queue/dispatch/prefetch_limit.h"

namespace warren::service {

class ByteWindow {
 public:
  // `flow` is shared with other consumers, and must outlive the window.
  explicit ByteWindow(queue::SessionFlow& flow) : flow_(flow) {}
  ByteWindow(const ByteWindow&) = delete;
  ByteWindow& operator=(const ByteWindow&) = delete;
  ~ByteWindow() { release(UINT64_MAX); }

  // An empty window has room for a message of any size.
  bool has_room() const { return bytes_ < queue::window_bytes(flow_.pressure, limits); }

  void add(std::uint64_t message_bytes) {
    const std::uint64_t bytes = message_bytes + limits.message_octets;
    sizes_.push_back(bytes);
    bytes_ += bytes;
    flow_.bytes += bytes;
    flow_.pressure = queue::wanted_pressure(flow_, limits);
  }
  // Removes the oldest messages, which the socket has taken.
  void release(std::uint64_t messages) {
    for (; messages > 0 && !sizes_.empty(); --messages, sizes_.pop_front())
      subtract(sizes_.front());
    flow_.pressure = queue::wanted_pressure(flow_, limits);
  }
  // Removes the newest messages, which are not delivered after all.
  void withdraw(std::uint64_t messages) {
    for (; messages > 0 && !sizes_.empty(); --messages, sizes_.pop_back())
      subtract(sizes_.back());
    flow_.pressure = queue::wanted_pressure(flow_, limits);
  }

 private:
  static constexpr queue::DispatcherConfig limits{};

  void subtract(std::uint64_t bytes) {
    bytes_ -= bytes;
    flow_.bytes -= bytes;
  }

  queue::SessionFlow& flow_;
  Fifo<std::uint64_t, 512> sizes_;
  std::uint64_t bytes_ = 0;
};

}  // namespace warren::service
