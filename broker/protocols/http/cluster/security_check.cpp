// /api/warren/security-check: the findings of all nodes. See docs/production/security.md.
#include <algorithm>
#include <array>
#include <boost/asio/awaitable.hpp>
#include <boost/json/array.hpp>
#include <boost/json/object.hpp>
#include <span>
#include <utility>
#include <vector>

#include "broker/inspect/security_report.h"
#include "broker/protocols/http/awaitables.h"
#include "broker/protocols/http/catalog_change.h"
#include "broker/protocols/http/routes.h"

namespace warren::http {

namespace {

namespace json = boost::json;
using boost::asio::awaitable;
using SecurityReports = std::vector<inspect::SecurityReport>;

// A node that did not answer is a finding, so that silence never passes the check.
void add_unchecked_nodes(SecurityReports& reports, const catalog::Snapshot& catalog) {
  catalog.for_each_node([&](const catalog::NodeInfo& node) {
    if (std::ranges::count(reports, node.name, &inspect::SecurityReport::node) != 0) return;
    reports.push_back({node.name,
                       {{"not_checked", "The node did not answer, or its version lacks this check",
                         "Start or upgrade the node, and repeat the check"}}});
  });
}

// Equal findings of several nodes share a row.
json::array findings_json(const SecurityReports& reports) {
  json::array rows;
  for (const auto& [node, findings] : reports)
    for (const inspect::SecurityFinding& finding : findings) {
      auto row = std::ranges::find_if(rows, [&](const json::value& one) {
        return one.at("problem") == finding.problem.c_str();
      });
      if (row == rows.end())
        row = rows.insert(row, json::object{{"check", finding.check},
                                            {"problem", finding.problem},
                                            {"remedy", finding.remedy},
                                            {"nodes", json::array()}});
      row->at("nodes").as_array().emplace_back(node);
    }
  return rows;
}

awaitable<Response> get_security_check(Context& context, Request) {
  const auto catalog = context.catalog();
  if (!catalog) co_return refusal({ReplyCode::internal_error, "this node is still starting"});
  SecurityReports reports = co_await await_value<SecurityReports>(
      [&context](auto done) { context.check_security(std::move(done)); });
  add_unchecked_nodes(reports, *catalog);
  std::ranges::sort(reports, {}, &inspect::SecurityReport::node);
  co_return Response{200, findings_json(reports)};
}

}  // namespace

std::span<const Route> security_check_routes() {
  static constexpr auto routes = std::to_array<Route>({
      {"GET", "warren/security-check", get_security_check, Access::administrator},
  });
  return routes;
}

}  // namespace warren::http
