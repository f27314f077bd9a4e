// This node's internal events. A client polls by passing the previous response's `next` as ?from=.
// See docs/operate/command-line.md.
#include <array>
#include <boost/asio/awaitable.hpp>
#include <boost/json/array.hpp>
#include <boost/json/object.hpp>
#include <boost/json/serialize.hpp>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "broker/base/utf8.h"
#include "broker/config/settings.h"
#include "broker/config/values.h"
#include "broker/json/fields.h"
#include "broker/protocols/http/background_listing.h"
#include "broker/protocols/http/catalog_change.h"
#include "broker/protocols/http/context.h"
#include "broker/protocols/http/definitions/definition_events.h"
#include "broker/protocols/http/request.h"
#include "broker/protocols/http/routes.h"
#include "broker/service/reactor_context.h"

namespace warren::http {

namespace {

namespace json = boost::json;
using boost::asio::awaitable;
using service::EventLog;

std::vector<json::object> events_of(const EventLog::CatalogStep& step) {
  auto events = definition_events(catalog::changes_between(*step.before, *step.after));
  std::erase_if(events, [](const json::object& event) {
    return json_util::text_at(event, "component") == catalog::internal_component;
  });
  return events;
}

std::vector<json::object> events_of(const service::Event& event) {
  return {event_json(event)};
}

Response answer_of(const EventLog::Batch& batch, const std::string& node) {
  json::array events;
  for (const EventLog::Entry& entry : batch.entries)
    for (json::object& event :
         std::visit([](const auto& what) { return events_of(what); }, entry.what)) {
      event["node"] = node;
      event["timestamp_in_ms"] = entry.wall_ms;
      events.push_back(std::move(event));
    }
  const json::object all{
      {"events", std::move(events)}, {"next", batch.next}, {"gap", batch.has_gap}};
  return {.text = as_utf8(json::serialize(all))};
}

awaitable<Response> get_local_events(Context& context, Request request) {
  const auto service = context.service();
  if (!service) co_return refusal({ReplyCode::internal_error, "this node is still starting"});
  std::optional<std::uint64_t> from;
  if (const auto given = request.query_value("from")) {
    const auto number = config::parse_number(*given);
    if (!number) co_return bad_request("from must be the `next` value of an earlier response");
    from = *number;
  }
  auto answer = [batch = service->events().read(from, service->definitions().catalog(),
                                                service->reactor().wall_ms()),
                 node = context.settings.node_name] { return answer_of(batch, node); };
  co_return co_await answer_aside(context.inspector, std::move(answer));
}

}  // namespace

std::span<const Route> node_event_routes() {
  static constexpr auto routes = std::to_array<Route>({
      {"GET", "warren/node/events", get_local_events, Access::administrator},
  });
  return routes;
}

}  // namespace warren::http
