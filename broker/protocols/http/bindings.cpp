// GET /api/bindings[/vhost], /api/queues/vhost/name/bindings,
// /api/exchanges/vhost/name/bindings/{source,destination}, and
// /api/bindings/vhost/e/source/{q,e}/destination[/key]
#include "broker/protocols/http/arguments.h"
#include "broker/protocols/http/listers.h"

namespace warren::http {

namespace {

namespace json = boost::json;

inspect::Arguments shown_arguments(const inspect::Binding& binding) {
  catalog::Arguments worded;
  for (const inspect::Argument& argument : binding.arguments)
    worded.push_back({argument.name, argument.type, argument.value});
  return rows_of(worded, binding.arguments_octets);
}

json::object binding_json(const inspect::Binding& binding) {
  return {{"source", binding.source},
          {"vhost", binding.vhost},
          {"destination", binding.destination},
          {"destination_type", binding.to_exchange ? "exchange" : "queue"},
          {"routing_key", binding.routing_key},
          {"arguments", arguments_json(shown_arguments(binding))},
          {"properties_key", properties_key(binding)}};
}

// Does the binding end at, or start from, what the path names?
bool is_asked_for(const Request& request, const inspect::Binding& binding) {
  if (const std::string queue = request.at("queue"); !queue.empty()) {
    return !binding.to_exchange && binding.destination == queue;
  }
  if (request.part.contains("from"))
    return binding.source == exchange_named(request.at("from")) &&
           binding.to_exchange == (request.at("kind") == "e") &&
           binding.destination == request.at("to") &&
           (!request.part.contains("key") || has_key(binding, request.at("key")));
  const auto exchange = request.part.find("exchange");
  if (exchange == request.part.end()) return true;
  const std::string name = exchange_named(exchange->second);
  if (request.at("end") == "source") return binding.source == name;
  return binding.to_exchange && binding.destination == name;
}

}  // namespace

boost::asio::awaitable<Response> get_bindings(inspect::Inspector& inspector, Request request) {
  if (request.part.contains("end") && request.at("end") != "source" &&
      request.at("end") != "destination") {
    co_return not_found();
  }
  if (request.part.contains("kind") && request.at("kind") != "q" && request.at("kind") != "e")
    co_return not_found();
  const Visible visible = co_await Visible::of(inspector, request);
  inspect::Scope scope(request.at("vhost"));
  scope.queue = request.at("kind") == "q" ? request.at("to") : request.at("queue");
  auto rows = co_await collect<inspect::Binding>(inspector, scope);
  auto answer = [request, visible, rows = std::move(rows)]() mutable {
    std::erase_if(rows, [&](const inspect::Binding& row) {
      return !visible.vhost(row.vhost) || !is_asked_for(request, row);
    });
    if (!request.part.contains("key"))
      return rows_response(request,
                           Rows{rows.size(), [&](std::size_t i) { return binding_json(rows[i]); }});
    return rows.empty() ? not_found()
                        : one_response(request, json::array{binding_json(rows.front())});
  };
  co_return co_await answer_aside(inspector, std::move(answer));
}

}  // namespace warren::http
