#include "broker/migration/handover/broker_probe.h"

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/io_context.hpp>
#include <exception>
#include <memory>
#include <utility>

#include "broker/migration/addressing.h"
#include "broker/shovel/channel.h"

namespace warren::migration {

namespace {

boost::asio::awaitable<Outcome<ProbedQueue>> run_probe(std::shared_ptr<shovel::Channel> channel,
                                                       Uri uri, std::string queue) {
  if (const Outcome<> opened = co_await channel->open(std::move(uri)); !opened)
    co_return std::unexpected(opened.error());
  Outcome<amqp::QueueDeclareOk> found;
  if (!queue.empty())
    found = co_await channel->call<amqp::QueueDeclareOk>(
        amqp::QueueDeclare{.queue = std::move(queue), .passive = true});
  co_await channel->disconnect();
  if (!found) co_return std::unexpected(found.error());
  co_return ProbedQueue{found->message_count, found->consumer_count};
}

}  // namespace

Outcome<ProbedQueue> probe_broker(const Uri& uri, const std::string& queue,
                                  std::chrono::seconds timeout) {
  boost::asio::io_context io(1);
  const auto channel = std::make_shared<shovel::Channel>(
      std::make_shared<shovel::AsyncEvent>(io.get_executor()), nullptr, migration_name);
  Outcome<ProbedQueue> result;
  boost::asio::co_spawn(io, run_probe(channel, uri, queue),
                        [&](const std::exception_ptr&, Outcome<ProbedQueue> answer) {
                          result = std::move(answer);
                          io.stop();
                        });
  io.run_for(timeout);
  if (io.stopped()) return result;
  channel->close(fmt::format("no answer within {} s", timeout.count()));
  io.run();
  return result;
}

}  // namespace warren::migration
