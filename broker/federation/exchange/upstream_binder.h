// UpstreamBinder: keeps an exchange link's queue bound to the upstream's exchange with exactly the
// downstream's bindings. It runs beside the transfer and retries by itself, so none of its failures
// requeues a message. A link has one for each connection attempt. One thread.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>

#include "broker/federation/exchange/binding_tracker.h"
#include "broker/federation/exchange/command_channel.h"
#include "broker/federation/exchange/switch_plan.h"
#include "broker/federation/link_runner.h"

namespace warren::federation {

class UpstreamBinder {
 public:
  using Check = std::function<CommandChannel::Pending<>(CommandChannel&)>;

  // `runner` and `bindings` must outlive it. `on_change` is called when is_complete(), problem() or
  // ready_messages() may have changed. `on_check` is a part of each periodic check.
  UpstreamBinder(LinkRunner& runner, BindingTracker& bindings, const Route& route,
                 UpstreamNames names, std::function<void()> on_change, Check on_check);

  // An existing queue is used whatever its arguments are, because it may hold messages.
  CommandChannel::Pending<> declare_queue();
  // Runs until stop(). REQUIRES: declare_queue() has succeeded.
  boost::asio::awaitable<void> run();
  // Call it after the tracker has changed.
  void wake() { event_->notify(); }
  void stop();

  // The switch has ended, and nothing has failed since.
  bool is_complete() const { return is_complete_; }
  // Why some messages may not reach the queue. Empty if there is no such reason.
  const std::string& problem() const { return problem_; }
  // The upstream has not answered the periodic check for many seconds.
  bool is_overdue() const;
  // Another cluster has claimed the queue since this link did.
  bool is_displaced() const { return is_displaced_; }
  // In the queue, at the last check.
  std::uint64_t ready_messages() const { return ready_messages_; }

 private:
  using Step = CommandChannel::Pending<>;

  Step step();
  Step make_plan();
  Step declare_source();
  Step advance();
  Step create_exchange(Letter letter);
  Step send_bindings();
  // Returns the commands that it has sent.
  std::vector<BindingCommand> write_commands(std::vector<BindingCommand> commands, bool no_wait);
  Step check();
  Step check_consumers(std::uint32_t count);
  void report();

  LinkRunner& runner_;
  BindingTracker& bindings_;
  const UpstreamNames names_;
  const std::function<void()> on_change_;
  const Check on_check_;
  const std::shared_ptr<shovel::AsyncEvent> event_;
  CommandChannel commands_;
  std::deque<SwitchStep> plan_;
  std::optional<Letter> letter_;  // of the exchange that gets the bindings; none without a plan
  shovel::Clock::time_point next_check_;
  std::optional<shovel::Clock::time_point> shared_since_;  // the queue has several consumers
  std::string problem_;
  std::uint64_t ready_messages_ = 0, checks_ = 0, messages_at_refresh_ = 0;
  bool is_complete_ = false, has_switched_ = false, is_stopping_ = false, is_displaced_ = false;
  bool needs_replies_ = false;  // a batch without replies has failed at an unknown command
};

}  // namespace warren::federation
