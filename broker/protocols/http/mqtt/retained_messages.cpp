// Lists, stores and deletes a vhost's retained MQTT messages. A listing or a deletion does a
// bounded amount of work, and its answer has `next`, which the following request passes as `from`.
// A Warren extension.
#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <boost/json/array.hpp>
#include <boost/json/object.hpp>
#include <charconv>
#include <string>
#include <utility>
#include <vector>

#include "broker/base/mqtt_slice.h"
#include "broker/catalog/restored_cluster.h"
#include "broker/config/settings.h"
#include "broker/protocols/http/admin/audit.h"
#include "broker/protocols/http/awaitables.h"
#include "broker/protocols/http/catalog_change.h"
#include "broker/protocols/http/messaging/browse_messages.h"
#include "broker/protocols/http/messaging/group_writer.h"
#include "broker/protocols/http/mqtt/payload_json.h"
#include "broker/protocols/http/mqtt/topic_access.h"
#include "broker/protocols/http/routes.h"
#include "broker/protocols/http/server/request_memory.h"
#include "broker/protocols/http/visibility.h"
#include "broker/protocols/mqtt/codec/decode.h"
#include "broker/protocols/mqtt/codec/publish_converter.h"
#include "broker/protocols/mqtt/codec/topic.h"
#include "broker/runtime/system_clock.h"
#include "broker/service/audit/actions.h"
#include "broker/service/audit/audit_log.h"
#include "broker/service/publish/content_block.h"
#include "broker/service/retained/store_access.h"

namespace warren::http {

namespace {

namespace json = boost::json;
using boost::asio::awaitable;

constexpr int retained_pages_per_request = 8;
constexpr std::size_t retained_request_memory = 8u << 20;
constexpr std::size_t max_stored_per_request = 2048, max_retained_per_request = 2048;
// For one payload, and for all of a response except its last.
constexpr std::size_t max_retained_payload_bytes = 1u << 20;
constexpr Milliseconds retained_request_time{5000};

json::object retained_row(const queue::Delivery& message, const Standstills& standstills) {
  const MqttSlice slice = read_mqtt_slice(message.content.native).value_or(MqttSlice());
  std::uint64_t bytes = message.content.body.size();
  for (const queue::BodyPart& part : message.parts)
    bytes += part.size;
  json::object row{{"topic", std::string(slice.topic)},
                   {"qos", slice.qos},
                   {"payload_bytes", bytes},
                   {"client_id", std::string(slice.client_id)},
                   {"expires_at", nullptr}};
  if (!slice.expiry_s) return row;
  const Stamp published = standstills.to_group(Stamp(slice.published_at_ms));
  row["expires_at"] = standstills.to_wall(published.next(*slice.expiry_s * 1000ULL)).value / 1000;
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

struct RetainedQuery {
  queue_group::Browse browse;
  std::uint64_t count = max_retained_per_request;
  std::optional<std::uint64_t> truncate;  // none: without payloads
};

std::expected<RetainedQuery, Response> retained_query(const Request& request) {
  const auto read = [&](const char* name, std::uint64_t most, std::uint64_t& number) {
    const auto text = request.query_value(name);
    if (!text) return true;
    const char* end = text->data() + text->size();
    const auto [stop, error] = std::from_chars(text->data(), end, number);
    return error == std::errc() && stop == end && number <= most;
  };
  RetainedQuery query{{QueueId(), Ordinal(), request.query_value("filter").value_or("#")}};
  if (!read("from", UINT64_MAX, query.browse.from.value) ||
      !mqtt::is_valid_filter(query.browse.filter))
    return std::unexpected(bad_request("filter must be an MQTT topic filter, and from a number"));
  if (!read("count", max_retained_per_request, query.count) || query.count == 0)
    return std::unexpected(bad_request("count must be a number from 1 to 2048"));
  if (request.query_value("truncate") &&
      !read("truncate", max_retained_payload_bytes, query.truncate.emplace()))
    return std::unexpected(bad_request("truncate must be a number up to 1048576"));
  return query;
}

// One request's pass over a store. It skips the topics that the user may not read.
class RetainedPass {
 public:
  RetainedPass(Context& context, const Request& request, GroupId group, RetainedQuery query)
      : context_(context), access_(context, request), group_(group), query_(std::move(query)) {}

  // With a writer, it adds a deletion for each message that it lists.
  awaitable<std::optional<Response>> run(service::Groups& groups, GroupWriter* writer) {
    for (int count = 0; count < retained_pages_per_request && next_ && !is_full(); ++count) {
      query_.browse.from = *next_;
      const auto page = co_await await_done<queue::BrowsedPage>([&](Done<queue::BrowsedPage> done) {
        groups.ask(group_, query_.browse, std::move(done));
      });
      if (!page) co_return refusal(page.error());
      next_ = page->next < page->end ? std::optional(page->next) : std::nullopt;
      for (const queue::Delivery& message : page->messages) {
        if (is_full()) {
          next_ = message.offset;
          break;
        }
        if (auto refused = co_await visit(message, writer)) co_return refused;
      }
    }
    co_return std::nullopt;
  }

  std::size_t listed() const { return rows_.size(); }
  json::object take_answer() {
    json::object answer{{"messages", std::move(rows_)}, {"next", nullptr}};
    if (next_) answer["next"] = next_->value;
    if (refused_ > 0) answer["refused"] = refused_;
    return answer;
  }

 private:
  // An external authorizer may be asked for each topic, so the time is limited too.
  bool is_full() const {
    return rows_.size() == query_.count || payload_bytes_ >= max_retained_payload_bytes ||
           (visited_ > 0 && runtime::boot_now() >= deadline_);
  }

  awaitable<std::optional<Response>> visit(const queue::Delivery& message, GroupWriter* writer) {
    ++visited_;
    json::object row = retained_row(message, standstills_);
    const std::string topic(row["topic"].get_string());
    auth::Decision decision = co_await access_.to_topic(auth::Access::read, topic);
    if (decision == auth::Decision::allowed && writer != nullptr) {
      decision = co_await access_.to_topic(auth::Access::write, topic);
      if (decision == auth::Decision::refused) ++refused_;
    }
    if (decision == auth::Decision::unavailable) co_return authorizer_outage();
    if (decision == auth::Decision::refused) co_return std::nullopt;
    if (writer != nullptr) {
      writer->add(group_, retained_deletion(message));
    } else if (query_.truncate) {
      const auto payload =
          co_await read_payload(context_, group_, message, {.truncate = *query_.truncate});
      if (!payload) co_return refusal(payload.error());
      if (!*payload) co_return std::nullopt;
      payload_bytes_ += (*payload)->bytes.size();
      add_payload(row, (*payload)->bytes, (*payload)->cut);
    }
    rows_.push_back(std::move(row));
    co_return std::nullopt;
  }

  Context& context_;
  TopicAccess access_;
  const GroupId group_;
  RetainedQuery query_;
  std::optional<Ordinal> next_ = query_.browse.from;  // none: the end is reached
  const BootTime deadline_ = runtime::boot_now() + retained_request_time;
  const Standstills standstills_ = catalog::standstills(*context_.catalog());
  json::array rows_;
  std::size_t visited_ = 0, refused_ = 0, payload_bytes_ = 0;
};

awaitable<std::optional<Response>> refuse_retained_access(Context& context, const Request& request,
                                                          auth::Access wanted) {
  const TopicAccess access(context, request);
  const auth::Decision decision = co_await access.to_exchange(wanted);
  if (decision == auth::Decision::allowed) co_return std::nullopt;
  if (decision == auth::Decision::unavailable) co_return authorizer_outage();
  co_return not_authorised(fmt::format("{} access to exchange '{}' refused",
                                       wanted == auth::Access::read ? "read" : "write",
                                       context.settings.mqtt_exchange));
}

awaitable<Response> delete_retained_matches(const Request& request, RetainedPass& pass,
                                            std::shared_ptr<service::ReactorContext> service) {
  GroupWriter writer(service);
  const std::optional<Response> refused = co_await pass.run(service->groups(), &writer);
  const std::vector<queue::OutcomeCode> outcomes = co_await writer.commit();
  writer.close();
  const bool is_confirmed = std::ranges::all_of(outcomes, [](queue::OutcomeCode outcome) {
    return outcome == queue::OutcomeCode::ok || outcome == queue::OutcomeCode::queue_gone;
  });
  if (pass.listed() > 0)
    service::log_audit(
        actor_of(request),
        service::name_in_vhost("delete retained messages matching", *request.query_value("filter"),
                               request.at("vhost")),
        fmt::format("{}, {} messages", is_confirmed ? "done" : "outcome unknown", pass.listed()));
  if (refused) co_return *refused;
  if (!is_confirmed)
    co_return refusal({ReplyCode::internal_error, "the deletion was not confirmed: try again"});
  co_return Response{200, pass.take_answer()};
}

awaitable<Response> list_or_delete_retained(Context& context, Request request) {
  auto query = retained_query(request);
  if (!query) co_return query.error();
  if (auto refused = co_await reserve(request, retained_request_memory))
    co_return *std::move(refused);
  const auto catalog = context.catalog();
  if (!catalog || !catalog->vhost_exists(request.at("vhost"))) co_return not_found();
  const catalog::QueueInfo* store = catalog->retained_store(request.at("vhost"));
  const bool deletes = request.method == "DELETE";
  if (deletes && !request.query_value("filter")) {
    if (!request.is_administrator())
      co_return bad_request("a filter is required: only an administrator may delete all messages");
    if (store == nullptr) co_return Response{204, nullptr};
    co_return co_await answer_change(context, request, catalog::DeleteQueue{store->id});
  }
  auto refused = co_await refuse_retained_access(context, request, auth::Access::read);
  if (!refused && deletes)
    refused = co_await refuse_retained_access(context, request, auth::Access::write);
  if (refused) co_return *std::move(refused);
  if (store == nullptr)
    co_return Response{200, json::object{{"messages", json::array()}, {"next", nullptr}}};
  const auto service = context.service();
  if (!service) co_return refusal({ReplyCode::internal_error, "the node does not serve clients"});
  query->browse.queue = store->id;
  RetainedPass pass(context, request, store->group, *std::move(query));
  if (deletes) co_return co_await delete_retained_matches(request, pass, service);
  if (auto failed = co_await pass.run(service->groups(), nullptr)) co_return *std::move(failed);
  co_return Response{200, pass.take_answer()};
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
      {"GET", "warren/retained/:vhost", list_or_delete_retained, Access::vhost,
       Quorum::needed_to_read},
      {"POST", "warren/retained/:vhost", store_retained, Access::administrator},
      {"DELETE", "warren/retained/:vhost", list_or_delete_retained, Access::vhost},
  });
  return routes;
}

}  // namespace warren::http
