// Lists, stores and deletes a vhost's retained MQTT messages. A listing or a deletion does a
// bounded amount of work, and its answer has `next`, which the following request passes as `from`.
// A Warren extension.
#include <algorithm>
#include <array>
#include <boost/json/array.hpp>
#include <boost/json/object.hpp>
#include <charconv>
#include <string>
#include <utility>
#include <vector>

#include "broker/base/mqtt_slice.h"
#include "broker/mqtt_codec/decode.h"
#include "broker/mqtt_codec/publish_converter.h"
#include "broker/mqtt_codec/topic.h"
#include "broker/protocols/http/awaitables.h"
#include "broker/protocols/http/catalog_change.h"
#include "broker/protocols/http/messaging/group_writer.h"
#include "broker/protocols/http/routes.h"
#include "broker/protocols/http/server/request_memory.h"
#include "broker/service/publish/content_block.h"
#include "broker/service/retained/store_access.h"

namespace warren::http {

namespace {

namespace json = boost::json;
using boost::asio::awaitable;

constexpr int retained_pages_per_request = 8;
constexpr std::size_t retained_request_memory = 8u << 20;
constexpr std::size_t max_stored_per_request = 2048;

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

std::expected<std::vector<queue::Publish>, std::string_view> retained_publishes(
    std::string_view unread, std::string_view client_id, std::uint64_t now_ms) {
  std::vector<queue::Publish> all;
  mqtt::PublishConverter converter;
  std::string key;
  while (!unread.empty()) {
    const auto packet = mqtt::peek_packet(unread, mqtt::largest_packet_bytes);
    if (!packet || !*packet || !(*packet)->is_complete() ||
        (*packet)->type != mqtt::PacketType::publish || all.size() == max_stored_per_request)
      return std::unexpected("the body must consist of up to 2048 PUBLISH packets of MQTT 5");
    unread.remove_prefix((*packet)->size());
    auto publish = mqtt::decode_publish(**packet, mqtt::Version::v5);
    if (!publish) return std::unexpected(publish.error().text);
    if (publish->topic.empty()) return std::unexpected("a PUBLISH packet has no topic");
    publish->retain = true;
    mqtt::to_routing_key(publish->topic, false, key);
    auto message = converter.convert(*publish, {"amq.topic", key, client_id, now_ms});
    if (!message) return std::unexpected(message.error().text);
    queue::Publish& command = all.emplace_back();
    command.content = service::make_content(*message, message->raw_properties);
    command.persistent = message->properties.persistent();
    command.ttl_ms = service::ttl_of(message->properties).value_or(std::nullopt);
  }
  return all;
}

void add_in_parts(GroupWriter& writer, const catalog::QueueInfo& store, queue::Publish publish,
                  std::size_t part_bytes) {
  publish.queues = {store.id};
  std::string_view& body = publish.content.body;
  if (body.size() > part_bytes) publish.upload = writer.new_upload();
  for (; body.size() > part_bytes; body.remove_prefix(part_bytes)) {
    queue::Part part{.upload = publish.upload};
    part.octets.owner = publish.content.owner;
    part.octets.body = body.substr(0, part_bytes);
    publish.upload_octets += part_bytes;
    writer.add(store.group, std::move(part));
  }
  writer.add(store.group, std::move(publish));
}

// The messages go only to the store, so subscribers do not get them.
awaitable<Response> store_retained(Context& context, Request request) {
  const std::string vhost = request.at("vhost");
  const auto service = context.service();
  if (!service) co_return refusal({ReplyCode::internal_error, "the node does not serve clients"});
  if (!service->catalog().vhost_exists(vhost)) co_return not_found();
  if (!service->alarm().empty())
    co_return refusal({ReplyCode::internal_error, "a node is " + service->alarm()});
  if (auto refused = co_await reserve(request, retained_request_memory + request.body.size()))
    co_return *std::move(refused);
  auto publishes = retained_publishes(request.body, request.query_value("client_id").value_or(""),
                                      service->reactor().wall_ms());
  if (!publishes) co_return bad_request(publishes.error());
  if (service->catalog().retained_store(vhost) == nullptr) {
    const Result<void> declared = co_await await_done<void>([&](Done<void> done) {
      service::declare_retained_store(service->definitions(), vhost, std::move(done));
    });
    if (!declared) co_return refusal(declared.error());
  }
  const catalog::QueueInfo* store = service->catalog().retained_store(vhost);
  if (store == nullptr) co_return refusal({ReplyCode::internal_error, "no store yet: try again"});
  GroupWriter writer(service);
  for (queue::Publish& publish : *publishes)
    add_in_parts(writer, *store, std::move(publish), service->settings().body_part_bytes);
  const std::vector<queue::OutcomeCode> outcomes = co_await writer.commit();
  writer.close();
  if (std::ranges::count(outcomes, queue::OutcomeCode::rejected) > 0)
    co_return bad_request("some messages were not stored: raise the limit max-retained-messages");
  if (std::ranges::count(outcomes, queue::OutcomeCode::ok) != std::ssize(outcomes))
    co_return refusal({ReplyCode::internal_error, "the messages were not confirmed: try again"});
  co_return Response{204, nullptr};
}

}  // namespace

std::span<const Route> retained_routes() {
  static constexpr auto routes = std::to_array<Route>({
      {"GET", "warren/retained/:vhost", list_or_delete_retained, Access::administrator},
      {"POST", "warren/retained/:vhost", store_retained, Access::administrator},
      {"DELETE", "warren/retained/:vhost", list_or_delete_retained, Access::administrator},
  });
  return routes;
}

}  // namespace warren::http
