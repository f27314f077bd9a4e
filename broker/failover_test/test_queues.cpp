#include "broker/failover_test/test_queues.h"

#include <algorithm>
#include <utility>

namespace warren::failover_test {

namespace {

constexpr Time max_request_time{15'000}, max_removal_time{30'000};

std::string advice_for(const Session& failed) {
  if (failed.has_logged_in()) return "";
  if (failed.end_reason().contains("ACCESS_REFUSED") || failed.end_reason().contains("NOT_ALLOWED"))
    return ". Give a login with -u and --password, and a virtual host with -p, or put them into "
           "the URIs";
  return ". Check that the node runs. If it has another address from here, as in a container or "
         "behind NAT, give one AMQP URI for each node";
}

}  // namespace

TestQueues::TestQueues(EventLoop& loop, const std::string& prefix, Time timeout, Time expiry)
    : loop_(loop), timeout_(timeout) {
  for (const std::string_view kind : {"live", "backlog"})
    for (std::size_t node = 1; node <= loop.context().nodes.size(); ++node)
      names_.push_back(fmt::format("{}.{}-{}", prefix, kind, node));
  const amqp::FieldTable arguments{{"x-queue-type", "quorum"},
                                   {"x-queue-leader-locator", "client-local"},
                                   {"x-expires", static_cast<std::int64_t>(expiry.count())}};
  for (const std::string& name : names_)
    declarations_.push_back({.queue = name, .durable = true, .arguments = arguments});
}

Step TestQueues::declare() {
  const std::vector<Node>& nodes = loop_.context().nodes;
  for (std::size_t queue = 0; queue < names_.size(); ++queue) {
    if (const Step running = loop_.wait(Time(0)); !running) return running;
    const std::size_t node = queue % nodes.size();
    const auto session = request(node, declarations_[queue], std::min(timeout_, max_request_time));
    const bool is_refused = session->end_reason().contains("ACCESS_REFUSED");
    if (session->has_logged_in() && !is_refused) declared_ = queue + 1;
    if (session->was_ready()) continue;
    return std::unexpected(Abort{
        Abort::Cause::unreachable,
        fmt::format("cannot {} {}: {}{}",
                    session->has_logged_in() ? "declare a queue through" : "connect to",
                    nodes[node].uri.redacted(), session->end_reason(), advice_for(*session))});
  }
  return {};
}

std::string TestQueues::why_not_empty(std::size_t queue, std::size_t consumers) {
  const std::string& name = names_[queue];
  const auto session = request_from_any_node(amqp::QueueDeclare{.queue = name, .passive = true});
  if (!session || !session->declared()) return fmt::format("no node reports on '{}'", name);
  const amqp::QueueDeclareOk& state = *session->declared();
  if (state.message_count > 0)
    return fmt::format("'{}' does not deliver its {} messages", name, state.message_count);
  if (state.consumer_count > consumers)
    return fmt::format("'{}' has other consumers, which may hold messages", name);
  return "";
}

std::optional<std::size_t> TestQueues::find_deleted() {
  const Context& context = loop_.context();
  for (std::size_t queue = 0; queue < names_.size(); ++queue) {
    std::size_t denials = 0;
    bool exists = false;
    for (std::size_t node = 0; node < context.nodes.size() && !exists; ++node) {
      const auto session =
          request(node, amqp::QueueDeclare{.queue = names_[queue], .passive = true},
                  context.load.heartbeat);
      exists = session->was_ready();
      denials += session->end_reason().contains(no_such_queue);
    }
    if (!exists && 2 * denials > context.nodes.size()) return queue;
  }
  return std::nullopt;
}

std::vector<std::string> TestQueues::remove() {
  std::vector<std::string> left(names_.begin(),
                                names_.begin() + static_cast<std::ptrdiff_t>(declared_));
  const Time deadline = loop_.now() + std::min(timeout_, max_removal_time);
  while (!left.empty()) {
    if (request_from_any_node(amqp::QueueDelete{.queue = left.back()})) {
      left.pop_back();
      continue;
    }
    if (loop_.now() > deadline) break;
    for (const Time retry = loop_.now() + Time(500); loop_.now() < retry;)
      loop_.tick();
  }
  return left;
}

std::unique_ptr<Session> TestQueues::request(std::size_t node, amqp::Method method, Time timeout) {
  auto session = std::make_unique<Session>(loop_.context(), node,
                                           std::deque<amqp::Method>{std::move(method)}, timeout);
  while (session->state() != Session::State::ended) {
    if (session->state() == Session::State::ready) session->retire();
    session->tick();
    loop_.tick();
  }
  return session;
}

std::unique_ptr<Session> TestQueues::request_from_any_node(const amqp::Method& method) {
  const Context& context = loop_.context();
  for (std::size_t tries = 0; tries < context.nodes.size(); ++tries) {
    auto session = request(answering_node_, method, context.load.heartbeat);
    if (session->was_ready()) return session;
    answering_node_ = (answering_node_ + 1) % context.nodes.size();
  }
  return nullptr;
}

}  // namespace warren::failover_test
