// SystemPublisher: publishes the node's own messages to one internal exchange, in order. No caller
// ever waits: what does not fit into its buffer, or is not accepted by a queue, is counted and
// dropped. It runs on its context's reactor, and lives until that has stopped.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <mutex>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "broker/runtime/timer.h"
#include "broker/service/backend/group_key.h"
#include "broker/service/reactor_context.h"

namespace warren::service {

struct SystemMessage {
  std::string routing_key;
  std::string properties;  // encoded
  std::string body;

  std::size_t bytes() const {
    return sizeof(SystemMessage) + routing_key.size() + properties.size() + body.size();
  }
};

class SystemPublisher final : private GroupSink {
 public:
  static constexpr std::size_t buffer_bytes = 8u << 20;
  // Of messages without an outcome. It also bounds the work of one turn.
  static constexpr std::size_t window_bytes = 256u << 10;
  // Published during one resource alarm, so that consumers learn of the alarm. The rest waits.
  static constexpr std::size_t alarm_bytes = 1u << 20;

  // These three may be called on any thread.
  SystemPublisher(ReactorContext& context, std::string vhost, std::string exchange,
                  std::atomic<std::uint64_t>& dropped);
  void publish(SystemMessage message);
  bool is_idle() const { return buffered_bytes_ == 0 && undecided_bytes_ == 0; }

 private:
  using Batches = std::map<GroupId, std::vector<queue::ClientCommand>>;

  std::optional<SystemMessage> take();
  void flush();
  void route(const SystemMessage& message, Batches& batches);
  void on_outcomes(std::span<const queue::CommandOutcome> outcomes) override;

  ReactorContext& context_;
  const std::string vhost_, exchange_;
  std::atomic<std::uint64_t>& dropped_;
  std::mutex mutex_;
  std::deque<SystemMessage> buffer_;  // guarded by mutex_
  bool is_flushing_ = false;          // guarded by mutex_; flush() will run without a further post
  std::atomic<std::size_t> buffered_bytes_{0}, undecided_bytes_{0};
  std::map<std::uint64_t, std::size_t> undecided_;  // bytes, by tag
  GroupKey key_;                                    // opened on first use
  std::uint64_t last_tag_ = 0;
  std::size_t bytes_in_alarm_ = 0;
  runtime::Timer retry_;
};

}  // namespace warren::service
