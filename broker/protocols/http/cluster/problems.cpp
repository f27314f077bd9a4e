// /api/warren/problems: what is wrong now, as far as the user may see it.
#include "broker/inspect/problems.h"

#include <array>
#include <boost/json/array.hpp>
#include <boost/json/object.hpp>
#include <string>
#include <utility>

#include "broker/json/fields.h"
#include "broker/protocols/http/awaitables.h"
#include "broker/protocols/http/listing.h"
#include "broker/protocols/http/router.h"
#include "broker/protocols/http/routes.h"
#include "broker/protocols/http/visibility.h"

namespace warren::http {

namespace {

namespace json = boost::json;
using boost::asio::awaitable;

constexpr std::size_t examined_queues = 20;

awaitable<std::vector<inspect::Queue>> longest_queues(inspect::Inspector& inspector,
                                                      const Request& request) {
  inspect::QueueChoice choice{.measure = inspect::Measure::ready,
                              .reversed = true,
                              .count = examined_queues,
                              .types = {"classic", "quorum"}};
  const Visible visible = co_await Visible::of(inspector, request);
  choice.sees = [visible](const std::string& vhost) { return visible.vhost(vhost); };
  auto page = co_await await_value<inspect::Page<inspect::Queue>>(
      [&](auto done) { inspector.page({}, choice, std::move(done)); });
  co_return std::move(page.rows);
}

awaitable<inspect::Observations> observe(Context& context, const Request& request) {
  inspect::Inspector& inspector = context.inspector;
  inspect::Observations observed;
  observed.unhealthy_reason = inspector.unhealthy_reason();
  observed.queues = co_await longest_queues(inspector, request);
  observed.groups = co_await collect<inspect::Group>(inspector, "");
  observed.nodes = co_await collect<inspect::Node>(inspector, {"", inspect::Sampling()});
  if (!request.is_monitor()) co_return observed;
  observed.alarms = co_await collect<inspect::NodeAlarm>(inspector, "");
  for (const json::value& row : co_await list_as_user(context, request, "shovels"))
    if (const std::string reason = json_util::text_at(row, "reason"); !reason.empty())
      observed.shovels.push_back(
          {json_util::text_at(row, "vhost"), json_util::text_at(row, "name"), reason});
  co_return observed;
}

// Like the health checks, it tells every user about outages. Only monitors see a node's figures.
awaitable<Response> get_problems(Context& context, Request request) {
  json::array rows;
  for (const inspect::Problem& problem : find_problems(co_await observe(context, request))) {
    const bool is_critical = problem.severity == inspect::Problem::Severity::critical;
    if (!is_critical && !problem.node.empty() && !request.is_monitor()) continue;
    json::object row{{"severity", is_critical ? "critical" : "warning"},
                     {"kind", problem.kind},
                     {"summary", problem.summary},
                     {"action", problem.action}};
    if (!problem.node.empty()) row["node"] = problem.node;
    if (!problem.vhost.empty()) row["vhost"] = problem.vhost;
    if (!problem.queue.empty()) row["queue"] = problem.queue;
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
