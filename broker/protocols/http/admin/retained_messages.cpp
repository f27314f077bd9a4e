// Lists and deletes a vhost's retained MQTT messages. A request does a bounded amount of work, and
// its answer has `next`, which the following request passes as `from`. A Warren extension.
#include <array>
#include <boost/json/array.hpp>
#include <boost/json/object.hpp>
#include <charconv>
#include <string>
#include <utility>

#include "broker/base/mqtt_slice.h"
#include "broker/mqtt_codec/topic.h"
#include "broker/protocols/http/awaitables.h"
#include "broker/protocols/http/catalog_change.h"
#include "broker/protocols/http/messaging/group_writer.h"
#include "broker/protocols/http/routes.h"
#include "broker/protocols/http/server/request_memory.h"

namespace warren::http {

namespace {

namespace json = boost::json;
using boost::asio::awaitable;

constexpr int retained_pages_per_request = 8;
constexpr std::size_t retained_request_memory = 8u << 20;

json::object retained_row(const queue::Delivery& message) {
  const MqttSlice slice = read_mqtt_slice(message.content.native).value_or(MqttSlice());
  std::uint64_t bytes = message.content.body.size();
  for (const queue::BodyPart& part : message.parts)
    bytes += part.size;
  json::object row{{"topic", std::string(slice.topic)},
                   {"qos", slice.qos},
                   {"payload_bytes", bytes},
                   {"client_id", std::string(slice.client_id)},
                   {"expires_at", nullptr}};
  if (slice.expiry_s) row["expires_at"] = slice.published_at_ms / 1000 + *slice.expiry_s;
  return row;
}

// The same message with an empty body. It goes only to the store, so subscribers do not get it.
queue::Publish retained_deletion(const queue::Delivery& message) {
  queue::Publish publish;
  publish.content = message.content;
  publish.content.body = {};
  publish.queues = {message.queue};
  return publish;
}

std::optional<queue_group::Browse> retained_query(const Request& request) {
  queue_group::Browse query{QueueId(), Ordinal(), request.query_value("filter").value_or("#")};
  const std::string from = request.query_value("from").value_or("0");
  const char* end = from.data() + from.size();
  const auto [stop, error] = std::from_chars(from.data(), end, query.from.value);
  if (error != std::errc() || stop != end || !mqtt::is_valid_filter(query.filter))
    return std::nullopt;
  return query;
}

awaitable<Response> list_or_delete_retained(Context& context, Request request) {
  auto query = retained_query(request);
  if (!query) co_return bad_request("filter must be an MQTT topic filter, and from a number");
  if (auto refused = co_await reserve(request, retained_request_memory))
    co_return *std::move(refused);
  const auto catalog = context.catalog();
  if (!catalog || !catalog->vhost_exists(request.at("vhost"))) co_return not_found();
  const catalog::QueueInfo* store = catalog->retained_store(request.at("vhost"));
  const bool deletes = request.method == "DELETE";
  if (deletes && !request.query_value("filter")) {
    if (store == nullptr) co_return Response{204, nullptr};
    co_return co_await answer_change(context, request, catalog::DeleteQueue{store->id});
  }
  json::object answer{{"messages", json::array()}, {"next", nullptr}};
  if (store == nullptr) co_return Response{200, std::move(answer)};
  const auto service = context.service();
  if (!service) co_return refusal({ReplyCode::internal_error, "the node does not serve clients"});
  query->queue = store->id;
  GroupWriter writer(service);
  Result<queue::BrowsedPage> page;
  for (int count = 0; count < retained_pages_per_request; ++count) {
    page = co_await await_done<queue::BrowsedPage>([&](Done<queue::BrowsedPage> done) {
      service->groups().ask(store->group, *query, std::move(done));
    });
    if (!page) break;
    for (const queue::Delivery& message : page->messages) {
      answer["messages"].get_array().push_back(retained_row(message));
      if (deletes) writer.add(store->group, retained_deletion(message));
    }
    query->from = page->next;
    if (page->next >= page->end) break;
  }
  const std::vector<queue::OutcomeCode> outcomes = co_await writer.commit();
  writer.close();
  if (!page) co_return refusal(page.error());
  for (const queue::OutcomeCode outcome : outcomes)
    if (outcome != queue::OutcomeCode::ok && outcome != queue::OutcomeCode::queue_gone)
      co_return refusal({ReplyCode::internal_error, "the deletion was not confirmed: try again"});
  if (page->next < page->end) answer["next"] = page->next.value;
  co_return Response{200, std::move(answer)};
}

}  // namespace

std::span<const Route> retained_routes() {
  static constexpr auto routes = std::to_array<Route>({
      {"GET", "warren/retained/:vhost", list_or_delete_retained, Access::administrator},
      {"DELETE", "warren/retained/:vhost", list_or_delete_retained, Access::administrator},
  });
  return routes;
}

}  // namespace warren::http
