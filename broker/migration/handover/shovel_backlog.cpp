#include "broker/migration/handover/shovel_backlog.h"

#include <algorithm>
#include <utility>

namespace warren::migration {

namespace {

bool is_stalled_shovel(const json::value& status) {
  return !is_connected_shovel(status) || text_at(status, "state") == "blocked" ||
         text_at(status, "blocked_status") == "blocked" || !text_at(status, "reason").empty();
}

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

Outcome<bool> ShovelBacklog::is_forwarded(const HandoverContext& context, const SourceShovel& one,
                                          const json::value& status) {
  if (one.condition == StopCondition::empty_queue) return has_empty_queue(context.source.api, one);
  if (one.condition == StopCondition::idle) return is_idle(context, status);
  return one.condition == StopCondition::none || status.is_null() || !is_stalled_shovel(status);
}

bool ShovelBacklog::is_idle(const HandoverContext& context, const json::value& status) {
  // 2 s, and the 5 s by which Warren's counters lag.
  const int idle_polls = context.source.inventory.is_rabbitmq() ? 8 : 28;
  const auto now = std::chrono::steady_clock::now();
  const bool is_waiting = is_stalled_shovel(status) || count_at(status, "pending") > 0u;
  const auto count = is_waiting ? std::nullopt : count_at(status, "forwarded");
  if (std::exchange(forwarded_, count) == count && count)
    return now - idle_since_ >= idle_polls * context.poll_interval;
  idle_since_ = now;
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
