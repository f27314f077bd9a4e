// GET /api/exchanges[/vhost[/name]]; the default exchange is "amq.default" in paths.
#include "broker/protocols/http/arguments.h"
#include "broker/protocols/http/listers.h"

namespace warren::http {

namespace {

namespace json = boost::json;

json::object exchange_json(const inspect::Exchange& exchange, const Stats& stats) {
  json::object out{{"name", exchange.name},
                   {"vhost", exchange.vhost},
                   {"type", exchange.type},
                   {"durable", exchange.durable},
                   {"auto_delete", exchange.auto_delete},
                   {"internal", exchange.internal},
                   {"arguments", arguments_json(exchange.arguments)},
                   {"policy", name_or_null(exchange.policy)},
                   {"user_who_performed_action", ""}};
  if (stats.on) put_exchange_flow(out, exchange.flow, stats.sampling.flow);
  return out;
}

}  // namespace

boost::asio::awaitable<Response> get_exchanges(inspect::Inspector& inspector, Request request) {
  const auto stats =
      Stats::of(request, runtime::wall_ms_now(),
                request.part.contains("name") ? 1 : inspector.own_status().exchanges);
  if (!stats) co_return stats.error();
  const Visible visible = co_await Visible::of(inspector, request);
  const inspect::Scope scope(request.at("vhost"), stats->sampling);
  auto rows = co_await collect<inspect::Exchange>(inspector, scope);
  std::erase_if(rows, [&](const inspect::Exchange& row) { return !visible.vhost(row.vhost); });
  const auto json_of = [stats = *stats](const auto& row) { return exchange_json(row, stats); };
  if (!request.part.contains("name"))
    co_return co_await list_aside(inspector, request, std::move(rows), json_of);
  const auto row =
      std::ranges::find(rows, exchange_named(request.at("name")), &inspect::Exchange::name);
  if (row == rows.end()) co_return not_found();
  json::object out = json_of(*row);
  out["incoming"] = json::array();
  out["outgoing"] = json::array();
  co_return one_response(request, json::array{std::move(out)});
}

}  // namespace warren::http
