// Deletes what the link of a federated exchange has left at its upstream.
#include <functional>
#include <map>
#include <utility>

#include "broker/federation/exchange/command_channel.h"
#include "broker/federation/exchange/queue_claim.h"
#include "broker/federation/exchange/upstream_names.h"
#include "broker/federation/link_runner.h"

namespace warren::federation {

namespace {

using CleanupStep = CommandChannel::Pending<>;
// It is asked just before each deletion.
using Permission = std::function<shovel::Outcome<>()>;

template <typename Reply>
CleanupStep delete_if_wanted(CommandChannel& commands, amqp::Method deletion,
                             const Permission& permission) {
  if (shovel::Outcome<> opened = co_await commands.open(); !opened) co_return opened;
  if (shovel::Outcome<> permitted = permission(); !permitted) co_return permitted;
  const auto deleted = co_await commands.call<Reply>(std::move(deletion));
  co_return commands.is_not_found() ? shovel::Outcome<>() : shovel::without_value(deleted);
}

// RabbitMQ closes the connection for `if-unused` on a quorum queue, so this counts the consumers.
CleanupStep delete_resources(CommandChannel& commands, UpstreamNames names,
                             const Permission& permission) {
  const auto queue = co_await commands.call<amqp::QueueDeclareOk>(
      amqp::QueueDeclare{.queue = names.queue(), .passive = true});
  if (!queue && queue.error().contains(fmt::format("vhost {} not found", names.upstream().vhost)))
    co_return shovel::Outcome<>();
  if (!queue && !commands.is_not_found()) co_return std::unexpected(queue.error());
  const auto holder = co_await find_claim_holder(commands, names);
  if (!holder || *holder == ClaimHolder::another_cluster) co_return shovel::without_value(holder);
  if (queue && queue->consumer_count > 0)
    co_return shovel::fault("the queue '{}' still has a consumer", names.queue());
  // A 404 can also mean that the queue's node is down, so the deletion is sent anyway.
  shovel::Outcome<> done = co_await delete_if_wanted<amqp::QueueDeleteOk>(
      commands, amqp::QueueDelete{.queue = names.queue()}, permission);
  for (const Letter letter : {Letter::a, Letter::b})
    if (done)
      done = co_await delete_if_wanted<amqp::ExchangeDeleteOk>(
          commands, amqp::ExchangeDelete{.exchange = names.exchange(letter)}, permission);
  if (!done || *holder != ClaimHolder::this_cluster) co_return done;
  // The claim stays while that of the next namesake is bound to it.
  done = co_await delete_if_wanted<amqp::ExchangeDeleteOk>(
      commands, amqp::ExchangeDelete{.exchange = names.claim(), .if_unused = true}, permission);
  co_return commands.refusal() == 406 ? shovel::Outcome<>() : done;
}

}  // namespace

// The URIs are usually nodes of one cluster, of which one is enough. But each vhost has a queue.
boost::asio::awaitable<shovel::Outcome<>> clean_up_exchange_link(LinkContext context,
                                                                 std::function<bool()> is_wanted) {
  const LinkRecord& record = context.record;
  if (record.queue.empty()) co_return shovel::Outcome<>();
  const Permission permission = [&]() -> shovel::Outcome<> {
    if (!context.has_lease()) return shovel::fault("this node cannot reach a quorum");
    if (!is_wanted()) return shovel::fault("the link is defined again");
    return {};
  };
  std::map<std::string, shovel::Outcome<>> by_vhost;
  for (const std::string& uri : record.uris) {
    const shovel::Outcome<Route> route = choose_route({uri}, record.vhost, context);
    if (!route) co_return std::unexpected(route.error());
    const std::string vhost = route->upstream.vhost.value_or("");
    const auto names =
        UpstreamNames::of({record.upstream_cluster, vhost, record.upstream_exchange},
                          {record.cluster_name, record.vhost, record.exchange, context.cluster_id});
    if (!names || (by_vhost.contains(vhost) && by_vhost[vhost])) continue;
    // Only the details of an error tell that the vhost is gone, so they are hidden afterwards.
    amqp_client::Uri address = route->upstream;
    const bool hides_details = std::exchange(address.may_show_password, false);
    CommandChannel commands(std::make_shared<shovel::AsyncEvent>(context.executor), context.pool,
                            address,
                            fmt::format("Federation cleanup (upstream: {})", record.upstream_name));
    shovel::Outcome<> done = co_await delete_resources(commands, *names, permission);
    if (!done && hides_details && done.error().contains(address.redacted()))
      done = std::unexpected(route->upstream.connection_error(done.error()));
    by_vhost[vhost] = std::move(done);
  }
  for (const auto& [vhost, done] : by_vhost)
    if (!done) co_return done;
  co_return shovel::Outcome<>();
}

}  // namespace warren::federation
