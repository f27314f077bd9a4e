#include "broker/protocols/http/balance/load_survey.h"

#include <cstddef>
#include <numeric>
#include <optional>
#include <span>
#include <string_view>
#include <utility>
#include <vector>

#include "broker/catalog/arguments.h"
#include "broker/catalog/moves/immovable.h"
#include "broker/inspect/survey.h"
#include "broker/protocols/http/awaitables.h"
#include "broker/runtime/system_clock.h"

namespace warren::http {

namespace {

using Affinity = std::pair<std::string_view, std::string_view>;  // with its vhost

std::optional<Affinity> affinity_of(const catalog::QueueInfo& queue) {
  const catalog::Argument* affinity = catalog::find_argument(queue.arguments, "x-queue-affinity");
  if (affinity == nullptr || affinity->value.empty() || is_local(queue.group)) return std::nullopt;
  return Affinity(queue.vhost, affinity->value);
}

// The period that has begun counts too, so that a load which has just started is seen.
std::uint64_t messages_per_minute(const inspect::Queue& queue, metrics::Period latest,
                                  std::uint64_t now_ms) {
  using enum metrics::Flow;
  std::uint64_t messages = 0;
  for (const metrics::Flow kind : {publish, deliver, deliver_no_ack, get, get_no_ack})
    messages +=
        inspect::excess(queue.more.flow.at(kind),
                        inspect::value_at_age(queue.more.flow, kind, inspect::rate_periods));
  const std::uint64_t window_ms = inspect::rate_periods * metrics::period_ms +
                                  inspect::excess(now_ms, latest.value * metrics::period_ms);
  return messages * 60'000 / window_ms;
}

}  // namespace

boost::asio::awaitable<LoadSurvey> survey_load(inspect::Inspector& inspector) {
  LoadSurvey survey;
  const auto nodes = co_await collect<inspect::Liveness>(inspector, "");
  for (const inspect::Liveness& node : nodes)
    if (node.running) survey.running.insert(node.node);
  const metrics::Period latest = metrics::period_at(runtime::wall_ms_now());
  const inspect::Scope scope("", inspect::Sampling{.flow = {latest, inspect::rate_periods + 1}});
  const auto queues = co_await await_value<inspect::QueueSelection>(
      [&](auto done) { inspector.select(scope, {}, std::move(done)); });
  std::vector<std::size_t> positions(queues.count);
  std::iota(positions.begin(), positions.end(), std::size_t{0});
  for (std::span<const std::size_t> rest = positions; !rest.empty();) {
    const std::uint64_t now_ms = runtime::wall_ms_now();
    const auto batch = co_await await_value<std::vector<inspect::Queue>>(
        [&](auto done) { queues.fetch(rest, std::move(done)); });
    for (const inspect::Queue& queue : batch)
      if (const std::uint64_t rate = messages_per_minute(queue, latest, now_ms))
        survey.rates[queue.id] = rate;
    rest = rest.subspan(batch.size());
  }
  co_return survey;
}

catalog::balance::Situation situation_of(const catalog::Snapshot& catalog, const LoadSurvey& survey,
                                         const QueueFilter& filter) {
  catalog::balance::Situation situation{.roster = catalog.roster()};
  for (const catalog::NodeInfo& node : situation.roster.nodes)
    if (survey.running.contains(node.name)) situation.running.insert(node.id);
  std::map<Affinity, std::size_t> affinities;
  catalog.visit_queues([&](const catalog::QueueInfo& queue) {
    if (const auto affinity = affinity_of(queue)) ++affinities[*affinity];
  });
  catalog.visit_queues([&](const catalog::QueueInfo& queue) {
    if (is_local(queue.group) || queue.hidden()) return;
    const catalog::QueueMove* move = catalog.moves().find(queue.id);
    const auto rate = survey.rates.find(queue.id);
    const auto affinity = affinity_of(queue);
    situation.queues.push_back(
        {.id = queue.id,
         .group = move != nullptr ? move->target : queue.group,
         .rate = rate != survey.rates.end() ? rate->second : 0,
         .is_movable = move == nullptr && catalog::why_immovable(queue).empty() &&
                       (!affinity || affinities[*affinity] == 1) && filter.matches(queue)});
  });
  return situation;
}

}  // namespace warren::http
