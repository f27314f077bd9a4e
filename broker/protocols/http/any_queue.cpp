// /api/warren/queues/vhost/name: an administrator deletes, purges or looks into a queue without a
// permission in its vhost, as rabbitmqctl does. And DELETE /api/stream/super-streams/vhost/name.
#include <fmt/format.h>

#include <algorithm>

#include "broker/protocols/http/await_done.h"
#include "broker/protocols/http/operator.h"
#include "broker/service/broker.h"

namespace warren::http {

namespace {

using boost::asio::awaitable;

// Says how many messages went.
awaitable<Result<std::uint64_t>> remove_queue(Definitions& definitions, QueueId queue,
                                              bool if_unused, bool if_empty) {
  return await_done<std::uint64_t>([=, broker = definitions.broker()](Done<std::uint64_t> done) {
    if (!broker || broker->is_stopped())
      return done(fail(ReplyCode::internal_error, "this node serves no clients now"));
    broker->definitions().delete_queue(queue, if_unused, if_empty, std::move(done));
  });
}

// Without a user a request is the node's own, which needs no permission.
Request as_the_node(Request request) {
  request.login.user.clear();
  return request;
}

}  // namespace

awaitable<Response> delete_any_queue(Definitions& definitions, Request request) {
  const auto catalog = definitions.catalog();
  const auto* queue = catalog ? catalog->queue(request.at("vhost"), request.at("name")) : nullptr;
  if (queue == nullptr) co_return not_found();
  if (queue->exclusive)
    co_return bad_request("The queue is locked: it is exclusive, and goes with its connection");
  const bool if_unused = request.query_value("if-unused") == "true";
  const bool if_empty = request.query_value("if-empty") == "true";
  const auto count = co_await remove_queue(definitions, queue->id, if_unused, if_empty);
  if (count) co_return Response{200, boost::json::object{{"messages", *count}}};
  if (count.error().code != ReplyCode::precondition_failed) co_return refusal(count.error());
  const bool has_messages = !if_unused || (if_empty && count.error().text.contains("empty"));
  co_return bad_request(has_messages ? "The queue is not empty" : "The queue is in use");
}

awaitable<Response> purge_any_queue(Definitions& definitions, Request request) {
  return delete_contents(definitions, as_the_node(std::move(request)));
}

awaitable<Response> browse_any_queue(Definitions& definitions, Request request) {
  return get_messages(definitions, as_the_node(std::move(request)));
}

// The exchange goes last, so that a second try finds the partitions that are left.
awaitable<Response> delete_super_stream(Definitions& definitions, Request request) {
  const auto catalog = definitions.catalog();
  const std::string vhost = request.at("vhost"), name = request.at("name");
  if (!catalog || catalog->exchange(vhost, name) == nullptr) co_return not_found();
  const auto has = [](const catalog::Arguments& arguments, std::string_view key) {
    return std::ranges::any_of(arguments, [key](const auto& each) { return each.name == key; });
  };
  std::vector<QueueId> partitions;
  catalog->for_each_binding([&](const catalog::BindingInfo& binding) {
    if (binding.vhost != vhost || binding.source != name ||
        binding.kind != catalog::DestinationKind::queue ||
        !has(binding.arguments, "x-stream-partition-order"))
      return;
    if (const auto* queue = catalog->queue(vhost, binding.destination))
      partitions.push_back(queue->id);
  });
  if (partitions.empty() && !has(catalog->exchange(vhost, name)->arguments, "x-super-stream"))
    co_return bad_request(fmt::format("exchange '{}' is no super stream", name));
  for (const QueueId partition : partitions) {
    const auto gone = co_await remove_queue(definitions, partition, false, false);
    if (!gone && gone.error().code != ReplyCode::not_found) co_return refusal(gone.error());
  }
  co_return co_await answer_change(definitions, catalog::DeleteExchange{vhost, name});
}

}  // namespace warren::http
