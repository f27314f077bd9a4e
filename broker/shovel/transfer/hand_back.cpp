#include "broker/shovel/transfer/hand_back.h"

#include <chrono>
#include <cstdint>
#include <functional>
#include <utility>
#include <vector>

namespace warren::shovel {

namespace {

constexpr std::chrono::milliseconds hand_back_poll_interval{100};
constexpr std::chrono::seconds sync_retry_interval{1};

// The connections stay alive meanwhile, so the source does not requeue the messages.
asio::awaitable<void> await_sync(UnfinishedTransfer transfer) {
  while (!transfer.request.rescue->sync())
    for (const auto retry_at = Clock::now() + sync_retry_interval; Clock::now() < retry_at;)
      co_await transfer.event.wait(retry_at);
}

asio::awaitable<void> read_remaining(UnfinishedTransfer transfer,
                                     std::function<void(const Message&)> offer) {
  SourceFlow& source = transfer.source;
  Inbox& inbox = source.end().inbox();
  for (auto deadline = Clock::now() + TransferEnd::reply_timeout;;) {
    for (; !inbox.messages.empty(); inbox.messages.pop_front()) {
      if (!std::exchange(transfer.is_first_taken, false))
        transfer.request.rescue->examine(inbox.messages.front(), !inbox.error.empty());
      offer(inbox.messages.front());
      source.on_left();
      deadline = Clock::now() + TransferEnd::reply_timeout;
    }
    if (transfer.request.rescue->is_full()) {
      co_await await_sync(transfer);
      deadline = Clock::now() + TransferEnd::reply_timeout;
    }
    if (source.end().resume() || !inbox.messages.empty()) continue;
    if (!source.process_replies() || !inbox.problem.empty() || Clock::now() > deadline) co_return;
    source.update_consumer(false);
    source.end().flush();
    if (source.has_ended()) co_return;
    co_await transfer.event.wait(Clock::now() + hand_back_poll_interval);
  }
}

}  // namespace

// An acknowledgement grants credit, so none is sent until the consumer is cancelled.
asio::awaitable<void> hand_back(UnfinishedTransfer transfer) {
  Rescue& rescue = *transfer.request.rescue;
  Window& window = transfer.window;
  std::vector<std::uint64_t> settled;
  const auto offer = [&](const Message& message) {
    if (rescue.save(message)) settled.push_back(message.tag);
  };
  transfer.source.end_credit();
  window.refuse_unconfirmed();
  window.give_up_refused(offer);
  if (!rescue.sync() && !transfer.request.limit) co_await await_sync(transfer);
  TransferEnd& source = transfer.source.end();
  const std::size_t saved = settled.size();
  window.for_each_accepted([&](std::uint64_t tag) { settled.push_back(tag); });
  transfer.request.on_transferred(settled.size() - saved);
  // A source without a limit has no credit to end, and takes no acknowledgement after cancel().
  if (!transfer.request.limit && source.inbox().error.empty()) {
    source.acknowledge_all(std::exchange(settled, {}));
    source.cancel();
  }
  co_await read_remaining(transfer, offer);
  co_await await_sync(transfer);
  if (source.inbox().error.empty()) source.acknowledge_all(settled);
}

}  // namespace warren::shovel
