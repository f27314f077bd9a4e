// GET /api/warren/node/events[?from=N]: what has happened since the request that was told N as its
// `next`. docs/command-line.md
#include <boost/json/serialize.hpp>

#include "broker/base/utf8.h"
#include "broker/config/settings.h"
#include "broker/config/values.h"
#include "broker/protocols/http/definition_events.h"
#include "broker/protocols/http/listers.h"
#include "broker/protocols/http/operator.h"
#include "broker/service/broker.h"

namespace warren::http {

namespace {

namespace json = boost::json;
using service::EventLog;

std::vector<json::object> events_of(const EventLog::CatalogStep& step) {
  return definition_events(catalog::changes_between(*step.before, *step.after));
}

std::vector<json::object> events_of(const service::Event& event) {
  json::object out{{"event", event.name}};
  for (const auto& field : event.fields)
    std::visit([&](const auto& value) { out[field.first] = value; }, field.second);
  return {std::move(out)};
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

}  // namespace

boost::asio::awaitable<Response> get_own_events(Definitions& definitions, Request request) {
  const auto broker = definitions.broker();
  if (!broker) co_return refusal({ReplyCode::internal_error, "this node does not serve yet"});
  std::optional<std::uint64_t> from;
  if (const auto given = request.query_value("from")) {
    const auto number = config::parse_number(*given);
    if (!number) co_return bad_request("from is the `next` of an earlier answer");
    from = *number;
  }
  auto answer = [batch = broker->events().read(from, broker->definitions().catalog(),
                                               broker->reactor().wall_ms()),
                 node = definitions.settings().node_name] { return answer_of(batch, node); };
  co_return co_await answer_aside(definitions.inspector(), std::move(answer));
}

}  // namespace warren::http
