// BoundedOutput: the base of a protocol's output. It decides when too much is unsent, and charges
// that to the node's memory budget. Owned by the connection; lives on its reactor.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <utility>

#include "broker/net/buffered_stream.h"
#include "broker/protocols/common/connection_settings.h"
#include "broker/service/memory/memory_budget.h"
#include "broker/service/sinks.h"

namespace warren::protocols {

class BoundedOutput {
 public:
  BoundedOutput(const ConnectionSettings& settings, net::BufferedStream& stream,
                std::shared_ptr<service::MemoryBudget> budget)
      : settings_(settings), stream_(stream), memory_(std::move(budget), service::Pool::output) {}
  virtual ~BoundedOutput() = default;

  std::size_t size() const { return stream_.output().size(); }
  std::uint64_t sent_bytes() const { return stream_.output().sent_bytes(); }
  std::size_t charged_bytes() const { return memory_.bytes(); }
  bool is_stalled() const { return stream_.output().is_stalled(); }
  // False once nothing can reach the client.
  bool is_open() const { return stream_.output().is_open(); }
  bool is_in_process() const { return stream_.info().in_process; }

  // More than for deliveries, which would otherwise take all room first. A reply cannot be fetched
  // again, so it is written whole.
  bool has_room_for_reply(std::size_t bytes) const {
    const std::size_t unsent = size() + held_bytes();
    if (!is_scarce()) return unsent < settings_.output_bytes + settings_.answer_bytes / 2;
    return unsent < 2 * scarce_room() && (bytes < service::uncharged_bytes ||
                                          !memory_.budget().is_exhausted(service::Pool::output));
  }
  // As in service::ClientSink.
  bool wants_parts() const {
    return size() < (is_scarce() ? service::uncharged_bytes : settings_.body_ahead_bytes);
  }
  std::size_t body_room() const {
    if (!is_scarce()) return service::ClientSink::unlimited;
    return std::max(least_room, socket_room_ - std::min(socket_room_, size()));
  }
  // True if the body may wait for long. A slice would keep its neighbours alive meanwhile.
  bool should_copy(std::size_t body_bytes) const {
    return (stream_.output().is_writing() && size() >= slow_socket_bytes) ||
           (body_bytes < largest_copy && is_scarce());
  }
  // Counts all output so far as deliveries, and not as responses.
  void mark_delivered() {
    delivered_until_ = sent_bytes() + size();
    charge();
  }

  // Begins a write, unless one is pending.
  void flush() {
    if (stream_.write()) charge();
  }
  void on_written() {
    charge();
    socket_room_ = is_scarce() ? stream_.scarce_send_room() : 0;
  }
  // Nothing more is written, but the stream can still be read.
  void discard() {
    stream_.output().close();
    charge();
  }
  // Closes the stream, and returns the memory to the budget.
  void close() {
    stream_.close();
    charge();
  }

 protected:
  // Output that the protocol may not pass to the stream yet.
  virtual std::size_t held_bytes() const = 0;

  net::OutputQueue::Buffer& buffer() { return stream_.output().buffer(); }
  void charge() { memory_.set(is_open() ? size() + held_bytes() : 0); }
  // Whether another delivery may be written. `held` is the part of held_bytes() that counts.
  bool has_room_behind(std::size_t held) const {
    const std::size_t unsent = size() + held;
    return is_open() && unsent < settings_.output_bytes && (unsent < scarce_room() || !is_scarce());
  }
  // If true, the client's requests must not be read. Deliveries stop at the output's limit by
  // themselves, so acks, cancels and closes are still read beyond it.
  bool has_too_many_answers(std::size_t held) const {
    if (!is_open()) return false;
    const std::size_t unsent = size() + held;
    const std::uint64_t delivered = delivered_until_ - std::min(delivered_until_, sent_bytes());
    return unsent >= settings_.output_bytes + settings_.answer_bytes ||
           (unsent >= delivered + scarce_answer_bytes && is_scarce());
  }

 private:
  // With this much unsent the socket is slow, and further output may wait for a long time.
  static constexpr std::size_t slow_socket_bytes = 64u << 10;
  // A larger body is most of its buffer anyway.
  static constexpr std::size_t largest_copy = 1u << 20;
  // While memory is scarce: the deliveries that wait for a full socket, and the unread answers.
  static constexpr std::size_t least_room = 32u << 10;
  static constexpr std::size_t scarce_answer_bytes = 128u << 10;

  // The node is short of memory for output, so only what the socket takes at once is written.
  bool is_scarce() const { return memory_.budget().is_full(service::Pool::output); }
  std::size_t scarce_room() const { return std::max(least_room, socket_room_); }

  const ConnectionSettings& settings_;
  net::BufferedStream& stream_;
  service::Charge memory_;
  std::size_t socket_room_ = 0;  // after the last write
  std::uint64_t delivered_until_ = 0;
};

}  // namespace warren::protocols
