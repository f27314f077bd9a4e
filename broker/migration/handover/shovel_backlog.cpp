#include "broker/migration/handover/shovel_backlog.h"

#include <algorithm>

#include "broker/shovel/definition.h"

namespace warren::migration {

namespace {

// No listing names a shovel's private queue, so this includes every queue that could be it.
Outcome<std::set<std::string>> private_queues(const Api& source, const SourceShovel& one) {
  const json::value& value = member(one.row, "value");
  if (member(value, "src-queue").is_string()) return std::set{text_at(value, "src-queue")};
  const auto bindings =
      get_if_present(source, fmt::format("exchanges/{}/{}/bindings/source", escaped(one.from.vhost),
                                         escaped(text_at(value, "src-exchange"))));
  if (!bindings) return std::unexpected(bindings.error());
  std::set<std::string> names;
  const std::string key = text_at(value, "src-exchange-key");
  for (const json::value& binding : items_of(*bindings))
    if (text_at(binding, "destination").starts_with("amq.gen-") &&
        (key.empty() || text_at(binding, "routing_key") == key))
      names.insert(text_at(binding, "destination"));
  return names;
}

}  // namespace

Outcome<bool> ShovelBacklog::is_forwarded(const HandoverContext& context, const SourceShovel& one) {
  if (one.condition == StopCondition::empty_queue) return has_empty_queue(context.source.api, one);
  if (one.condition == StopCondition::none) return true;
  return one.condition == StopCondition::remote_queue && has_empty_remote_queue(context, one);
}

// AMQP does not tell a queue's type. But reading does not empty a stream, and RabbitMQ, whose count
// of a stream's records lags, reports no consumers for one.
bool ShovelBacklog::has_empty_remote_queue(const HandoverContext& context,
                                           const SourceShovel& one) {
  constexpr std::chrono::seconds timeout{5};
  constexpr int polls_between_probes = 4;
  const auto definition = shovel::read_definition(member(one.row, "value"));
  if (!definition || Clock::now() < next_probe_) return false;
  std::string error;
  for (Uri uri : definition->source.uris) {
    if (uri.host.empty() || !context.reporter.keep_going()) return false;
    uri.vhost = one.from.vhost;
    const Outcome<ProbedQueue> queue = context.probe(uri, one.queue, timeout);
    next_probe_ = Clock::now() + polls_between_probes * context.poll_interval;
    if (queue) return queue->ready_messages == 0 && queue->consumers > 0;
    error = queue.error();
  }
  next_probe_ = Clock::time_point::max();
  context.reporter.warn(
      fmt::format("{} keeps running at the source, because this command cannot check "
                  "whether it reads a stream: {}",
                  one.title, error));
  return false;
}

Outcome<bool> ShovelBacklog::has_empty_queue(const Api& source, const SourceShovel& one) {
  const auto names = private_queues(source, one);
  if (!names) return std::unexpected(names.error());
  const Outcome<json::value> queues = source.get(
      fmt::format("queues/{}?columns=name,messages&disable_stats=true&enable_queue_totals=true",
                  escaped(one.from.vhost)));
  if (!queues) return std::unexpected(queues.error());
  // Otherwise, the successor has its own copy of each message that has arrived since.
  if (one.follows_publishers) emptied_.clear();
  for (const json::value& queue : items_of(*queues))
    if (names->contains(text_at(queue, "name")) && count_at(queue, "messages") == 0u)
      emptied_.insert(text_at(queue, "name"));
  return !names->empty() && std::ranges::includes(emptied_, *names);
}

}  // namespace warren::migration
