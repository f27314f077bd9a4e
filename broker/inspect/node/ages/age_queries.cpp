#include "broker/inspect/node/ages/age_queries.h"

#include <algorithm>
#include <memory>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "broker/catalog/jms/subscription_filter.h"
#include "broker/config/plugins/all_plugins.h"
#include "broker/inspect/node/ages/age_walk.h"
#include "broker/inspect/node/ages/stuck_consumers.h"
#include "broker/inspect/row_codec.h"

namespace warren::inspect {

namespace {

// The counts were read a moment earlier, and a row must not contradict them.
void attach_ages(std::vector<Queue>& rows, std::vector<QueueAges> found) {
  std::ranges::sort(found, {}, &QueueAges::queue);
  for (Queue& row : rows) {
    const auto ages = std::ranges::lower_bound(found, row.id, {}, &QueueAges::queue);
    if (ages == found.end() || ages->queue != row.id) continue;
    row.ages = *ages;
    if (row.messages_ready == 0) row.ages.ready_ms.reset();
    if (row.messages_unacknowledged == 0) row.ages.unacknowledged_ms.reset();
    if (row.messages_delayed == 0) row.ages.delayed_bytes = 0;
  }
}

void attach_activities(std::vector<Consumer>& rows, std::vector<ConsumerActivity> found) {
  const auto key = [](const auto& row) { return std::tie(row.number, row.node, row.channel); };
  std::ranges::sort(found, {}, key);
  const auto all = std::make_shared<const std::vector<ConsumerActivity>>(std::move(found));
  for (Consumer& row : rows) {
    const auto activity = std::ranges::lower_bound(*all, key(row), {}, key);
    if (activity != all->end() && key(*activity) == key(row))
      row.activity.unsent = {all, &*activity};
  }
}

}  // namespace

AgeLimits age_limits_of(const config::Settings& settings) {
  AgeLimits limits{settings.stuck_consumer_after, settings.old_backlog_after,
                   settings.consumer_timeout};
  if (!settings.diagnose_ignored_queues.empty())
    limits.ignored_queues = Pattern::compile_or_nothing(settings.diagnose_ignored_queues);
  limits.subscription_prefixes.emplace_back(catalog::durable_subscription_prefix);
  // Each protocol names these queues as RabbitMQ's plugin does.
  for (const config::Plugin* plugin : config::all_plugins)
    if (!plugin->is_websocket() && plugin->has_subscription_queues)
      limits.subscription_prefixes.push_back(std::string(plugin->key_prefix) + "-subscription-");
  return limits;
}

Done<Queue> adding_ages(ScatterGather& gather, Done<Queue> done) {
  return [&gather, done = std::move(done)](std::vector<Queue> rows) mutable {
    Query query{.asked = std::to_underlying(QueryKind::queue_ages)};
    for (const Queue& row : rows)
      if (row.messages_ready + row.messages_unacknowledged + row.messages_delayed > 0)
        query.queues.push_back(row.id);
    if (query.queues.empty()) return done(std::move(rows));
    gather.counts<QueueAges>(query, [rows = std::move(rows),
                                     done = std::move(done)](std::vector<QueueAges> found) mutable {
      attach_ages(rows, std::move(found));
      done(std::move(rows));
    });
  };
}

Done<Consumer> adding_activities(ScatterGather& gather, Query query, Done<Consumer> done) {
  query.asked = std::to_underlying(QueryKind::activities);
  return [&gather, query = std::move(query),
          done = std::move(done)](std::vector<Consumer> rows) mutable {
    if (rows.empty()) return done(std::move(rows));
    auto attach = [rows = std::move(rows),
                   done = std::move(done)](std::vector<ConsumerActivity> found) mutable {
      attach_activities(rows, std::move(found));
      done(std::move(rows));
    };
    gather.counts<ConsumerActivity>(query, std::move(attach));
  };
}

void answer_age_query(const Counters& counters, const Query& query, const AgeLimits& limits,
                      std::function<void(std::string)> done) {
  const Form form = query.form.unsent;
  if (static_cast<QueryKind>(query.asked) == QueryKind::queue_ages)
    return walk_ages(counters.lanes, {.queues = query.queues, .with_timestamps = true},
                     [form, done = std::move(done)](const FoundAges& found) {
                       done(encode_rows(found.queues, form));
                     });
  const bool wants_backlogs = query.queues.empty() && limits.old_backlog > Milliseconds(0);
  auto add_backlogs = [&lanes = counters.lanes, limits, wants_backlogs, form,
                       done = std::move(done)](std::vector<StuckConsumer> stuck) {
    auto respond = [stuck = std::move(stuck), form, done](FoundAges found) mutable {
      std::vector<OverdueQueues> rows;
      rows.push_back({std::move(stuck), std::move(found.backlogs)});
      done(encode_rows(rows, form));
    };
    if (!wants_backlogs) return respond({});
    walk_ages(lanes, {.limits = limits}, std::move(respond));
  };
  find_stuck_consumers(counters.contexts, {query.queues, query.queues.size(), limits},
                       std::move(add_backlogs));
}

}  // namespace warren::inspect
