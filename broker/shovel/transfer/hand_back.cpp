#include "broker/shovel/transfer/hand_back.h"

#include <chrono>
#include <cstdint>
#include <functional>
#include <utility>
#include <vector>

namespace warren::shovel {

namespace {

constexpr std::chrono::milliseconds hand_back_poll_interval{100};
// A source without a limit does not end while it has unacknowledged messages.
constexpr std::chrono::seconds silence_without_limit{2};

asio::awaitable<void> read_remaining(UnfinishedTransfer transfer,
                                     std::function<void(const Message&)> offer) {
  SourceFlow& source = transfer.source;
  Inbox& inbox = source.end().inbox();
  const auto silence = transfer.request.limit ? TransferEnd::reply_timeout : silence_without_limit;
  for (auto deadline = Clock::now() + silence;;) {
    for (; !inbox.messages.empty(); inbox.messages.pop_front()) {
      if (!std::exchange(transfer.is_first_taken, false))
        transfer.request.rescue->examine(inbox.messages.front(), !inbox.error.empty());
      offer(inbox.messages.front());
      source.on_left();
      deadline = Clock::now() + silence;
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
  rescue.sync();
  co_await read_remaining(transfer, offer);
  rescue.sync();
  const std::size_t saved = settled.size();
  while (window.ackable() > 0)
    settled.push_back(window.release(1).tag);
  for (const std::uint64_t tag : window.accepted_out_of_order())
    settled.push_back(tag);
  transfer.request.on_transferred(settled.size() - saved);
  if (TransferEnd& source = transfer.source.end(); source.inbox().error.empty())
    for (const std::uint64_t tag : settled)
      source.acknowledge(tag);
}

}  // namespace warren::shovel
