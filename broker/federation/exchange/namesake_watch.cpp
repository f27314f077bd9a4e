#include "broker/federation/exchange/namesake_watch.h"

#include <algorithm>
#include <utility>

#include "broker/amqp_codec/methods_topology.h"
#include "broker/shovel/outcome.h"

namespace warren::federation {

namespace {

// Each is a round trip, during which the link sends no bindings.
constexpr int namesakes_per_check = 4;

}  // namespace

NamesakeWatch::NamesakeWatch(const UpstreamNames& own, std::string unread,
                             std::chrono::milliseconds rest)
    : rest_(rest) {
  for (auto names = own.previous(); names; names = names->previous())
    queues_.push_back(names->queue());
  if (std::ranges::count(queues_, unread) != 0) unread_.insert(std::move(unread));
}

CommandChannel::Pending<> NamesakeWatch::check(CommandChannel& commands) {
  if (next_ == queues_.size() && shovel::Clock::now() >= next_round_) next_ = 0;
  for (int left = namesakes_per_check; left > 0 && next_ < queues_.size(); --left) {
    const std::string name = queues_[next_];
    const auto queue = co_await commands.call<amqp::QueueDeclareOk>(
        amqp::QueueDeclare{.queue = name, .passive = true});
    if (!queue && commands.refusal() == 0) co_return std::unexpected(queue.error());
    if (queue && queue->consumer_count == 0 && queue->message_count > 0)
      unread_.insert(name);
    else
      unread_.erase(name);
    next_round_ = shovel::Clock::now() + rest_;
    // The upstream logs each refusal, so a queue that is gone is not asked for again.
    if (!queue && commands.is_not_found() && queue.error().contains("no queue"))
      std::erase(queues_, name);
    else
      ++next_;
  }
  co_return shovel::Outcome<>();
}

}  // namespace warren::federation
