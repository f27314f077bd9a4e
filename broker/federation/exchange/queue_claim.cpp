#include "broker/federation/exchange/queue_claim.h"

#include <boost/asio/this_coro.hpp>
#include <utility>

#include "broker/amqp_codec/methods_topology.h"
#include "broker/shovel/async_event.h"
#include "broker/shovel/outcome.h"

namespace warren::federation {

namespace {

constexpr std::chrono::milliseconds claim_retry_delay{500};

enum class ClaimResult : std::uint8_t { granted, busy, refused };

CommandChannel::Pending<ClaimHolder> declare_claim(CommandChannel& commands,
                                                   const UpstreamNames& names) {
  const auto declared = co_await commands.call<amqp::ExchangeDeclareOk>(names.claim_declaration());
  if (declared) co_return ClaimHolder::this_cluster;
  if (commands.refusal() == 403) co_return ClaimHolder::nobody;
  if (commands.refusal() == 406 && declared.error().contains("inequivalent"))
    co_return ClaimHolder::another_cluster;
  co_return std::unexpected(declared.error());
}

CommandChannel::Pending<ClaimResult> try_claim(CommandChannel& commands, const UpstreamNames& names,
                                               QueueTitle title) {
  const auto holder = co_await find_claim_holder(commands, names);
  if (!holder) co_return std::unexpected(holder.error());
  if (*holder == ClaimHolder::this_cluster) co_return ClaimResult::granted;
  const bool is_held = *holder == ClaimHolder::another_cluster;
  if (is_held && title == QueueTitle::none) co_return ClaimResult::refused;
  // Links of RabbitMQ and of release 0.5.0 make no claim, and show only as consumers. The consumer
  // of a queue that this link has used may be its own, from a node that has failed.
  if (is_held || title != QueueTitle::used) {
    const auto queue = co_await commands.call<amqp::QueueDeclareOk>(
        amqp::QueueDeclare{.queue = names.queue(), .passive = true});
    if (!queue && !commands.is_not_found() && commands.refusal() != 403)
      co_return std::unexpected(queue.error());
    if (queue && queue->consumer_count > 0) co_return ClaimResult::busy;
  }
  if (is_held)
    if (const auto deleted = co_await commands.call<amqp::ExchangeDeleteOk>(
            amqp::ExchangeDelete{.exchange = names.claim()});
        !deleted && !commands.is_not_found())
      co_return std::unexpected(deleted.error());
  const auto winner = co_await declare_claim(commands, names);
  if (!winner) co_return std::unexpected(winner.error());
  co_return *winner == ClaimHolder::another_cluster ? ClaimResult::busy : ClaimResult::granted;
}

}  // namespace

CommandChannel::Pending<ClaimHolder> find_claim_holder(CommandChannel& commands,
                                                       UpstreamNames names) {
  const shovel::Outcome<bool> exists = co_await commands.has_exchange(names.claim());
  if (!exists && commands.refusal() != 403) co_return std::unexpected(exists.error());
  if (!exists.value_or(false)) co_return ClaimHolder::nobody;
  co_return co_await declare_claim(commands, names);
}

CommandChannel::Pending<UpstreamNames> claim_queue(CommandChannel& commands, UpstreamNames names,
                                                   QueueTitle title,
                                                   std::chrono::milliseconds patience,
                                                   bool may_rename) {
  shovel::AsyncEvent timer(co_await boost::asio::this_coro::executor);
  for (;;) {
    const auto until = shovel::Clock::now() + patience;
    auto result = co_await try_claim(commands, names, title);
    while (result == ClaimResult::busy && shovel::Clock::now() < until) {
      co_await timer.wait(shovel::Clock::now() + claim_retry_delay);
      result = co_await try_claim(commands, names, title);
    }
    if (!result)
      co_return shovel::fault("cannot declare the queue '{}' at the upstream: {}", names.queue(),
                              result.error());
    if (*result == ClaimResult::granted) co_return names;
    if (!may_rename && title == QueueTitle::used) co_return names;
    if (!may_rename)
      co_return shovel::fault(
          "another cluster uses the upstream's queue '{}'. For a queue of its own, the link needs "
          "feature level 6: upgrade all nodes, and run 'warrenctl enable_feature_flag all'",
          names.queue());
    auto next = names.next();
    if (!next) co_return next;
    names = *std::move(next);
    title = QueueTitle::none;
  }
}

}  // namespace warren::federation
