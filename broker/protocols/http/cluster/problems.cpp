// /api/warren/problems: what is wrong now, as far as the user may see it.
#include "broker/inspect/problems.h"

#include <fmt/format.h>

#include <array>
#include <boost/json/array.hpp>
#include <boost/json/object.hpp>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "broker/catalog/commands/metadata_commands.h"
#include "broker/config/host_name.h"
#include "broker/config/pod_name.h"
#include "broker/config/settings.h"
#include "broker/config/values.h"
#include "broker/federation/link_record.h"
#include "broker/json/fields.h"
#include "broker/protocols/http/admin/federation_links.h"
#include "broker/protocols/http/awaitables.h"
#include "broker/protocols/http/backup/archive_control.h"
#include "broker/protocols/http/backup/archive_problems.h"
#include "broker/protocols/http/cluster/invalid_objects.h"
#include "broker/protocols/http/cluster/node_control.h"
#include "broker/protocols/http/cluster/shortages.h"
#include "broker/protocols/http/kafka/group_survey.h"
#include "broker/protocols/http/kafka/transaction_survey.h"
#include "broker/protocols/http/listing.h"
#include "broker/protocols/http/router.h"
#include "broker/protocols/http/routes.h"
#include "broker/protocols/http/visibility.h"
#include "broker/protocols/kafka/monitoring/topic_problems.h"
#include "broker/runtime/system_clock.h"
#include "broker/service/reactor_context.h"
#include "broker/service/storage_limit/storage_accounts.h"

namespace warren::http {

namespace {

namespace json = boost::json;
using boost::asio::awaitable;

std::vector<inspect::NodeSite> node_sites(const catalog::Snapshot& catalog) {
  std::vector<inspect::NodeSite> sites;
  catalog.for_each_node([&](const catalog::NodeInfo& node) {
    const auto address = config::parse_endpoint(node.address, "", 0);
    sites.push_back({node.name, node.description ? node.description->host : "",
                     address && config::is_loopback_host(address->host), node.reactors()});
  });
  return sites;
}

inspect::MissingPods missing_pods(const Context& context) {
  std::vector<std::string> nodes = context.control.facts().members_without_pod;
  const auto last = nodes.empty() ? std::nullopt : config::pod_named(nodes.back());
  if (!last) return {};
  return {std::move(nodes), last->stateful_set,
          last->ordinal + 1 - context.settings.discovery.first_ordinal};
}

void restrict_survey(inspect::Survey& survey, const Visible& visible) {
  const auto is_hidden = [&](const auto& row) { return !visible.contents_of(row.vhost); };
  std::erase_if(survey.queues, is_hidden);
  std::erase_if(survey.dropped, is_hidden);
  std::erase_if(survey.overdue.stuck, is_hidden);
  std::erase_if(survey.overdue.backlogs, is_hidden);
  std::erase_if(survey.overdue_totals, is_hidden);
  std::erase_if(survey.lags, is_hidden);
  std::erase_if(survey.losses, is_hidden);
  std::erase_if(survey.refusals, [&](const auto& row) {
    return !(row.is_of_user ? visible.user(row.owner) : visible.vhost(row.owner));
  });
  for (metrics::LimitRefusal& row : survey.refusals)
    if (!visible.user(row.user)) row.user = row.connection = row.client = "";
}

void observe_controls(const Context& context, const Visible& visible,
                      inspect::Observations& observed) {
  const auto node = context.service();
  if (!node) return;
  const catalog::Snapshot& catalog = node->catalog();
  const auto is_older = [](const auto& a, const auto& b) { return a.index < b.index; };
  for (const catalog::QueuePause* pause : catalog.pauses().sorted(is_older))
    if (const catalog::QueueInfo& queue = *catalog.queue(pause->id);
        visible.contents_of(queue.vhost))
      observed.paused.push_back({queue.vhost, queue.name, pause->user, pause->wall_ms});
  observed.storage = node->storage_accounts()->usage();
  std::erase_if(observed.storage, [&](const auto& row) { return !visible.vhost(row.vhost); });
}

awaitable<inspect::Observations> observe(Context& context, const Request& request) {
  inspect::Inspector& inspector = context.inspector;
  inspect::Observations observed;
  observed.unhealthy_reason = inspector.unhealthy_reason();
  observed.missing_pods = missing_pods(context);
  observed.survey =
      co_await await_value<inspect::Survey>([&](auto done) { inspector.survey(std::move(done)); });
  observed.groups = co_await collect<inspect::Group>(inspector, "");
  observed.nodes = co_await collect<inspect::Node>(
      inspector, {"", inspect::survey_sampling(runtime::wall_ms_now())});
  const Visible visible = co_await Visible::of(inspector, request);
  restrict_survey(observed.survey, visible);
  observe_controls(context, visible, observed);
  if (!request.is_monitor()) {
    observed.survey.loads.clear();  // they add up the queues of all vhosts
    co_return observed;
  }
  if (const auto catalog = context.catalog()) observed.sites = node_sites(*catalog);
  observed.alarms = co_await collect<inspect::NodeAlarm>(inspector, "");
  for (const json::value& row : co_await list_as_user(context, request, "shovels"))
    if (const std::string reason = json_util::text_at(row, "reason"); !reason.empty())
      observed.shovels.push_back(
          {json_util::text_at(row, "vhost"), json_util::text_at(row, "name"), reason});
  const auto links = co_await visible_links(context, request);
  observed.links =
      inspect::examine_links(links, runtime::wall_ms_now(), context.settings.consumer_lag_records);
  co_return observed;
}

using federation::LinkRecord;
using RecordsByUpstream = std::map<std::pair<std::string, std::string>, std::vector<LinkRecord>>;

// Those in which `field` is set. Their vhost may have been deleted.
RecordsByUpstream link_records_with(std::string LinkRecord::* field,
                                    const catalog::Snapshot& catalog, const Request& request) {
  RecordsByUpstream by_upstream;
  for (const catalog::ParameterInfo* one : catalog.parameters().all()) {
    if (one->component != catalog::internal_component || !one->name.starts_with(LinkRecord::prefix))
      continue;
    const auto record = LinkRecord::read(one->value);
    if (record && !(*record.*field).empty() &&
        (request.is_administrator() || may_look_into(catalog, request, record->vhost)))
      by_upstream[{record->vhost, record->upstream_name}].push_back(*record);
  }
  return by_upstream;
}

void add_unread_queues(const catalog::Snapshot& catalog, const Request& request,
                       std::vector<inspect::Problem>& problems) {
  for (const auto& [upstream, records] :
       link_records_with(&LinkRecord::unread_queue, catalog, request)) {
    const LinkRecord& first = records.front();
    problems.push_back({.kind = "federation_unread",
                        .summary = fmt::format(
                            "The queue '{}' at upstream '{}' of vhost '{}' has messages for "
                            "another cluster of the same name, which does not read them. "
                            "Links that see such a queue: {}.",
                            first.unread_queue, first.upstream_name, first.vhost, records.size()),
                        .action = fmt::format(
                            "If that cluster is only down, start it. If this cluster has replaced "
                            "it, move the messages with a shovel from that queue to the exchange "
                            "'{}' here, and then delete the queue at the upstream.",
                            first.exchange),
                        .vhost = first.vhost});
  }
}

void add_failing_cleanups(const catalog::Snapshot& catalog, const Request& request,
                          std::vector<inspect::Problem>& problems) {
  for (const auto& [upstream, records] :
       link_records_with(&LinkRecord::cleanup_error, catalog, request)) {
    const LinkRecord& first = records.front();
    problems.push_back(
        {.kind = "federation_down",
         .summary = fmt::format("Queues of removed links at upstream '{}' of vhost '{}' cannot be "
                                "deleted, and may keep growing: {}, such as '{}': {}.",
                                first.upstream_name, first.vhost, records.size(), first.queue,
                                first.cleanup_error),
         .action =
             "Correct the cause, or delete them at the upstream. The attempts end after a week.",
         .vhost = first.vhost});
  }
}

awaitable<std::vector<inspect::Problem>> problems_of_topics(Context& context,
                                                            const Request& request) {
  const auto catalog = context.catalog();
  if (!catalog) co_return std::vector<inspect::Problem>();
  const auto sees = [&](const std::string& vhost) {
    return may_look_into(*catalog, request, vhost);
  };
  auto limited =
      co_await aside(context.inspector, [&] { return kafka::limited_partitions(*catalog, sees); });
  const auto states = co_await partition_states(context, std::move(limited));
  co_return co_await aside(context.inspector, [&] {
    std::vector<inspect::Problem> problems = kafka::topic_problems(*catalog, sees);
    for (inspect::Problem& problem : kafka::full_partitions(*catalog, states))
      problems.push_back(std::move(problem));
    return problems;
  });
}

// Like the health checks, it tells every user about outages. Only monitors see a node's figures.
awaitable<Response> get_problems(Context& context, Request request) {
  const inspect::Observations observed = co_await observe(context, request);
  std::vector<inspect::Problem> problems = find_problems(observed);
  co_await explain_shortages(context, request, observed.nodes, problems);
  for (inspect::Problem& problem : co_await kafka_group_problems(context, request))
    problems.push_back(std::move(problem));
  for (inspect::Problem& problem : co_await kafka_transaction_problems(context, request))
    problems.push_back(std::move(problem));
  for (inspect::Problem& problem : co_await problems_of_topics(context, request))
    problems.push_back(std::move(problem));
  if (const auto catalog = context.catalog(); catalog && request.is_monitor()) {
    add_failing_cleanups(*catalog, request, problems);
    add_unread_queues(*catalog, request, problems);
    if (const auto status = context.archive->status())
      add_archive_problems(*status, runtime::wall_ms_now(), problems);
    add_paused_links(*catalog, problems);
  }
  co_await add_invalid_objects(context, request, problems);
  json::array rows;
  for (const inspect::Problem& problem : problems) {
    const bool is_critical = problem.severity == inspect::Problem::Severity::critical;
    if (!is_critical && !problem.node.empty() && !request.is_monitor()) continue;
    json::object row{{"severity", is_critical ? "critical" : "warning"},
                     {"kind", problem.kind},
                     {"summary", problem.summary},
                     {"action", problem.action},
                     {"help", "troubleshooting.html#" + problem.kind}};
    if (!problem.node.empty()) row["node"] = problem.node;
    if (!problem.vhost.empty()) row["vhost"] = problem.vhost;
    if (!problem.queue.empty()) row["queue"] = problem.queue;
    if (!problem.kafka_group.empty()) row["kafka_group"] = problem.kafka_group;
    if (!problem.kafka_transaction.empty()) row["kafka_transaction"] = problem.kafka_transaction;
    if (!problem.shovel.empty()) row["shovel"] = problem.shovel;
    rows.push_back(std::move(row));
  }
  co_return list_response(request, std::move(rows));
}

}  // namespace

std::span<const Route> problem_routes() {
  static constexpr auto routes = std::to_array<Route>({
      {"GET", "warren/problems", get_problems, Access::login},
  });
  return routes;
}

}  // namespace warren::http
