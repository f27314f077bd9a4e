// ConsumerChannel: sends commands to the LogConsumerPart of a stream's group. Those for one stream
// are applied in the order of the calls, also after the channel is destroyed. Lives on its
// context's reactor. Callbacks never run within a call, and not after the destructor.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <span>
#include <utility>

#include "broker/queue_group/log_consumers/consumer_payloads.h"
#include "broker/runtime/timer.h"
#include "broker/service/backend/group_key.h"
#include "broker/service/callback_guard.h"
#include "broker/service/reactor_context.h"

namespace warren::service {

class ConsumerChannel final : private GroupSink {
 public:
  // The value of the outcome, or nothing if the stream has no such offset or group.
  using Value = std::optional<std::uint64_t>;
  enum class Wait : std::uint8_t { until_timeout, until_decided };

  // Called after the callbacks of one or more commands.
  std::function<void()> on_decided;
  // This node was declared dead, and its members have left their groups.
  std::function<void()> on_declared_dead;

  explicit ConsumerChannel(ReactorContext& context);

  ReactorContext& context() const { return context_; }
  // Errors: those of stored_offsets.h; 406, a join is refused; 320, this node was declared dead.
  // `done` may be null.
  void send(const queue_group::ConsumerCommand& command, Done<Value> done,
            Wait wait = Wait::until_timeout);
  // The commands without an outcome, including those that have timed out.
  std::size_t undecided() const { return undecided_.size(); }

 private:
  struct Undecided {
    Done<Value> done;
    BootTime deadline;
  };

  void on_outcomes(std::span<const queue::CommandOutcome> outcomes) override;
  void on_incarnation_lost() override;
  void expire();

  ReactorContext& context_;
  GroupKey key_;
  std::map<std::uint64_t, Undecided> undecided_;  // by tag
  std::uint64_t last_tag_ = 0;
  runtime::Timer timer_;
  CallbackGuard guard_;
};

// Sends one command on a channel of its own.
void send_consumer_command(ReactorContext& context, const queue_group::ConsumerCommand& command,
                           Done<ConsumerChannel::Value> done);
// A query can overtake the commands that have no outcome yet. Errors: those of stored_offsets.h.
void ask_consumer_query(ReactorContext& context, const queue_group::ConsumerQuery& query,
                        Done<Bytes> done);

}  // namespace warren::service
