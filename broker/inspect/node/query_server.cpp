#include "broker/inspect/node/query_server.h"

#include <algorithm>
#include <array>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "broker/inspect/inspector.h"
#include "broker/inspect/node/ages/age_queries.h"
#include "broker/inspect/node/basic_queries.h"
#include "broker/inspect/node/client_rows.h"
#include "broker/inspect/node/count_rows.h"
#include "broker/inspect/node/forecast/limit_forecasts.h"
#include "broker/inspect/node/legacy_queries.h"
#include "broker/inspect/node/symptoms.h"
#include "broker/inspect/node/usage/usage_walk.h"
#include "broker/inspect/row_codec.h"
#include "broker/peers/queries.h"
#include "broker/runtime/system_clock.h"

namespace warren::inspect {

namespace {

// A member whose host refuses connections is stopped, not partitioned. A host that is switched off
// cannot be distinguished from one behind a partition.
std::vector<Partition> partition_rows(const QuerySources& sources, const peers::Wire& wire) {
  std::vector<Partition> rows;
  const std::vector<NodeId> reachable = wire.reachable_nodes();
  if (const auto catalog = sources.status.catalog())
    catalog->for_each_node([&](const catalog::NodeInfo& member) {
      if (std::ranges::count(reachable, member.id) == 0 && !wire.refused_for(member.id))
        rows.push_back({sources.node_name, member.name});
    });
  return rows;
}

// Every node repeats the resource alarms of all nodes, which the nodes' own rows already have.
std::vector<NodeAlarm> alarm_rows(const QuerySources& sources) {
  std::vector<NodeAlarm> rows;
  for (const std::string& text : sources.health.alarms())
    if (!text.starts_with("Memory alarm") && !text.starts_with("Free disk space alarm"))
      rows.push_back({sources.node_name, text});
  return rows;
}

service::ListingRequest listing_request(QueryKind asked, const Query& query) {
  service::ListingRequest request{.ack_timeouts = asked == QueryKind::consumers,
                                  .activities = asked == QueryKind::activities};
  if (asked == QueryKind::channels) request.flow = query.sampling.flow;
  if (asked == QueryKind::connections) request.bytes = query.sampling.bytes;
  request.connection = query.name;
  if (asked == QueryKind::amqp10) request.sessions_of = query.name;
  if (asked == QueryKind::activities) request.flow = {metrics::period_at(runtime::wall_ms_now())};
  if (asked == QueryKind::log_publishers || asked == QueryKind::log_subscriptions)
    request.flow = query.sampling.flow;
  request.logs_only = asked >= QueryKind::log_readers && asked <= QueryKind::log_subscriptions;
  request.fetched_streams =
      asked == QueryKind::consumers || (asked == QueryKind::log_readers && query.measure != 0);
  if (!query.queues.empty()) request.queue = query.queues.front();
  return request;
}

bool lists_clients(QueryKind asked) {
  using enum QueryKind;
  constexpr std::array kinds{connections, channels,    consumers,      tls_sessions,     amqp10,
                             activities,  log_readers, log_publishers, log_subscriptions};
  return std::ranges::count(kinds, asked) != 0;
}

}  // namespace

void QueryServer::start(peers::Wire& wire, const cluster::Lanes& lanes) {
  watch_.start(lanes);
  wire.answers().on<peers::Inspect>(
      [this, &lanes, &wire](const auto& request, const auto& respond) {
        const QueryDone done = [respond](std::string rows) {
          proto::InspectReply reply;
          reply.set_rows(std::move(rows));
          respond(reply);
        };
        if (request.version() == probe_version)
          return done(encode_rows(std::vector{sources_.status.catch_up()}, Form::sized));
        if (request.version() == legacy::version)
          return legacy::answer(sources_, lanes, request.kind(), done);
        std::optional<Query> query;
        if (request.version() == sized_version) query = Query::of(request.kind(), Form::sized);
        if (request.version() == counts_version) query = Query::of(request.kind(), Form::full);
        if (!query) return respond({});
        answer(lanes, wire, *query, done);
      });
}

void QueryServer::answer(const cluster::Lanes& lanes, const peers::Wire& wire, const Query& query,
                         const QueryDone& done) {
  const std::string& node = sources_.node_name;
  const Form form = query.form.unsent;
  const auto respond = [done, node, form](std::vector<std::string> parts) {
    std::vector<Answer> answers;
    answers.push_back({node, std::move(parts)});
    done(encode_rows(answers, form));
  };
  const auto respond_part = [respond](std::string part) { respond({std::move(part)}); };
  const auto respond_rows = [respond, form](const auto& rows) {
    respond({encode_rows(rows, form)});
  };
  const auto respond_row = [respond_rows](auto row) { respond_rows(std::vector{std::move(row)}); };
  const auto asked = static_cast<QueryKind>(query.asked);
  const auto front_end = sources_.health.front_end();
  Counters counters{lanes, watch_, {}, node};
  if (front_end) counters.contexts = front_end->clients.contexts();
  if (asked <= QueryKind::activity || asked == QueryKind::log_states) {
    count_rows(std::move(counters), query, respond);
  } else if (asked == QueryKind::node) {
    respond_rows(std::vector{sources_.local.detailed_row(query.sampling.resources)});
  } else if (lists_clients(asked)) {
    list_clients(sources_, asked, listing_request(asked, query), form, respond_part);
  } else if (is_basic_query(asked)) {
    answer_basic_query(sources_, lanes, query, respond_part);
  } else if (asked == QueryKind::close_for_a_user && front_end) {
    front_end->clients.close_by_user(query.name, query.reason, [respond](bool) { respond({}); });
  } else if (asked == QueryKind::reset && (query.node.empty() || query.node == node)) {
    const auto what = static_cast<metrics::Resettable>(query.resettable);
    sources_.local.reset(what);
    reset_counts(counters, what, [this, what, respond_rows, node] {
      if (what == metrics::Resettable::statistics && sources_.reset_history)
        sources_.reset_history();
      respond_rows(std::vector{node});
    });
  } else if (asked == QueryKind::security && sources_.check_security) {
    respond_rows(std::vector{sources_.check_security()});
  } else if (asked == QueryKind::disk_waits && sources_.disk_waits) {
    respond_rows(std::vector{sources_.disk_waits()});
  } else if (asked == QueryKind::auth_outages && sources_.auth_outages) {
    respond_rows(sources_.auth_outages());
  } else if (asked == QueryKind::notices && sources_.notices) {
    respond_rows(sources_.notices());
  } else if (asked == QueryKind::symptoms) {
    find_symptoms(std::move(counters), query, sources_.local.recent_syncs(), respond_row);
  } else if (asked == QueryKind::queue_ages || asked == QueryKind::overdue) {
    answer_age_query(counters, query, sources_.age_limits, respond_part);
  } else if (asked == QueryKind::owner_usage) {
    walk_usage({lanes, counters.contexts, node}, query.sampling.flow, respond_row);
  } else if (asked == QueryKind::forecasts) {
    answer_forecast_query(lanes, query, respond);
  } else if (asked == QueryKind::links && sources_.links != nullptr) {
    sources_.links->owned_links(query.vhost, respond_rows);
  } else if (asked == QueryKind::restart_link && sources_.links != nullptr) {
    sources_.links->restart_link(query.vhost, query.name, respond_rows);
  } else if (asked == QueryKind::partitions) {
    respond_rows(partition_rows(sources_, wire));
  } else if (asked == QueryKind::elections) {
    respond_rows(sources_.status.elections());
  } else if (asked == QueryKind::alarms) {
    respond_rows(alarm_rows(sources_));
  } else if ((asked == QueryKind::drain || asked == QueryKind::revive) && query.node == node) {
    set_drained_(asked == QueryKind::drain, [respond_rows](const Result<void>& result) {
      respond_rows(std::vector{result ? std::string() : result.error().text});
    });
  } else {
    respond({});
  }
}

}  // namespace warren::inspect
