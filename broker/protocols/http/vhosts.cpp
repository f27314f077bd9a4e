// GET /api/vhosts[/name]
#include "broker/protocols/http/listers.h"

namespace warren::http {

namespace {

namespace json = boost::json;

json::object vhost_json(const inspect::Vhost& vhost, const Stats& stats) {
  const json::object metadata{{"description", vhost.description},
                              {"tags", texts_json(vhost.tags)},
                              {"default_queue_type", vhost.default_queue_type}};
  json::object out{{"name", vhost.name}};
  out.insert(metadata.begin(), metadata.end());
  out["metadata"] = metadata;
  out["protected_from_deletion"] = vhost.protected_from_deletion;
  if (vhost.protected_from_deletion) out["metadata"].get_object()["protected_from_deletion"] = true;
  out["tracing"] = vhost.tracing;
  json::object& states = out["cluster_state"].emplace_object();
  for (const std::string& node : vhost.nodes_up)
    states[node] = "running";
  for (const std::string& node : vhost.nodes_down)
    states[node] = "nodedown";
  if (!stats.on) return out;
  put_lengths(out, vhost);
  put_length_details(out, vhost.lengths, stats.sampling.lengths);
  put_client_flow(out, vhost.flow, stats.sampling.flow);
  put_octets(out, vhost.octets, stats.sampling.octets);
  return out;
}

}  // namespace

boost::asio::awaitable<Response> get_vhosts(inspect::Inspector& inspector, Request request) {
  const bool one = request.part.contains("name");  // in the query it is a filter
  inspect::Scope scope(one ? request.at("name") : "");
  auto rows = co_await collect<inspect::Vhost>(inspector, scope);
  const auto stats = Stats::of(request, runtime::wall_ms_now(), rows.size());
  if (!stats) co_return stats.error();
  scope.sampling = stats->sampling;
  if (stats->on && !rows.empty()) rows = co_await collect<inspect::Vhost>(inspector, scope);
  const Visible visible = co_await Visible::of(inspector, request);
  std::erase_if(rows, [&](const inspect::Vhost& row) {
    return !visible.vhost(row.name) || (one && row.name != scope.vhost);
  });
  const auto json_of = [stats = *stats](const auto& row) { return vhost_json(row, stats); };
  if (!one) co_return co_await list_aside(inspector, request, std::move(rows), json_of);
  co_return rows.empty() ? not_found() : one_response(request, json::array{json_of(rows.front())});
}

}  // namespace warren::http
