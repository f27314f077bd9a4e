// Lists, shows and deletes MQTT sessions, and disconnects their clients. A Warren extension.
#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <boost/asio/as_tuple.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <boost/json/object.hpp>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "broker/base/mqtt_slice.h"
#include "broker/config/settings.h"
#include "broker/protocols/http/admin/audit.h"
#include "broker/protocols/http/catalog_change.h"
#include "broker/protocols/http/listing.h"
#include "broker/protocols/http/messaging/group_writer.h"
#include "broker/protocols/http/mqtt/payload_json.h"
#include "broker/protocols/http/mqtt/session_rows.h"
#include "broker/protocols/http/mqtt/topic_access.h"
#include "broker/protocols/http/routes.h"
#include "broker/protocols/http/visibility.h"
#include "broker/protocols/mqtt/session/mqtt_queues.h"
#include "broker/protocols/mqtt/session/will.h"
#include "broker/protocols/mqtt/state/mqtt_encoding.h"
#include "broker/protocols/mqtt/state/mqtt_placement.h"
#include "broker/protocols/mqtt/subscriptions/subscription.h"
#include "broker/runtime/system_clock.h"
#include "broker/service/audit/actions.h"
#include "broker/service/audit/audit_log.h"

namespace warren::http {

namespace {

namespace json = boost::json;
using boost::asio::awaitable;

// Each is long enough for several elections.
constexpr Milliseconds session_listing_time{10'000}, session_cleanup_time{15'000};
constexpr Milliseconds session_cleanup_poll{20};
constexpr std::size_t shown_will_bytes = 50'000;

// Keeps the sessions of the query's page, in its order. Returns the number that match.
std::size_t select_sessions(std::vector<FoundSession>& sessions, const ListQuery& query,
                            const std::string& state) {
  std::erase_if(sessions, [&](const FoundSession& one) {
    return (query.matches && !query.matches(one.key.client_id)) ||
           (!state.empty() && (state == "online") != bool(one.node));
  });
  const auto sort_by = [&](auto value_of) {
    std::ranges::sort(sessions, [&](const FoundSession& a, const FoundSession& b) {
      return value_of(a) != value_of(b) ? value_of(a) < value_of(b) : a.key < b.key;
    });
  };
  if (query.sort == "client_id")
    sort_by([](const FoundSession& one) { return std::string_view(one.key.client_id); });
  if (query.sort == "state") sort_by([](const FoundSession& one) { return bool(one.node); });
  // A session without a time comes last.
  if (query.sort == "expires_at")
    sort_by([](const FoundSession& one) { return one.expires_at_ms - 1; });
  if (query.reversed) std::ranges::reverse(sessions);
  const std::size_t matching = sessions.size();
  const auto skipped = static_cast<std::ptrdiff_t>(std::min(query.first(), matching));
  sessions.erase(sessions.begin(), sessions.begin() + skipped);
  sessions.resize(std::min(query.count(), sessions.size()));
  return matching;
}

awaitable<Response> list_mqtt_sessions(Context& context, Request request) {
  const auto query = ListQuery::of(request);
  if (!query) co_return query.error();
  constexpr auto sortable =
      std::to_array<std::string_view>({"", "vhost", "client_id", "state", "expires_at"});
  if (std::ranges::count(sortable, query->sort) == 0)
    co_return bad_request("sort must be vhost, client_id, state or expires_at");
  const std::string state = request.query_value("state").value_or("");
  if (!state.empty() && state != "online" && state != "offline")
    co_return bad_request("state must be online or offline");
  auto found = co_await find_sessions(context, request, "", session_listing_time);
  if (!found) co_return found.error();
  if (!found->is_complete)
    co_return refusal({ReplyCode::internal_error,
                       "a Raft group with MQTT sessions did not answer: see 'warrenctl diagnose'"});
  RowCounts counts{found->sessions.size()};
  const auto rows = co_await aside(context.inspector, [&] {
    counts.matching = select_sessions(found->sessions, *query, state);
    return std::make_shared<SessionRows>(context, std::move(found->sessions));
  });
  if (auto refused = co_await rows->add_connections(context, request))
    co_return *std::move(refused);
  co_await rows->add_lengths(context.inspector);
  co_return co_await aside(context.inspector, [&] {
    const auto at = [rows](std::size_t index) { return rows->json(index); };
    return page_response(*query, {rows->size(), at, rows->memory_bytes()}, counts);
  });
}

// The will's message is shown only to a user who could subscribe to it.
awaitable<std::expected<json::object, Response>> will_json(
    Context& context, const Request& request, const mqtt::MqttSessionDetails& details) {
  json::object row{{"delay_interval", details.will_delay_s}, {"due_at", nullptr}};
  if (details.will_due_at_ms != 0) row["due_at"] = details.will_due_at_ms / 1000;
  const std::optional<mqtt::WillView> will = mqtt::view_will(details.will);
  const std::optional<MqttSlice> slice = will ? read_mqtt_slice(will->native) : std::nullopt;
  if (!slice) co_return row;
  TopicAccess access(context, request);
  auth::Decision readable = co_await access.to_exchange(auth::Access::read);
  if (readable == auth::Decision::allowed)
    readable = co_await access.to_topic(auth::Access::read, std::string(slice->topic));
  if (readable == auth::Decision::unavailable) co_return std::unexpected(authorizer_outage());
  if (readable != auth::Decision::allowed) co_return row;
  row["topic"] = slice->topic;
  row["qos"] = slice->qos;
  row["retain"] = slice->retain;
  row["payload_bytes"] = will->body_bytes;
  const std::string_view shown = will->body.substr(0, shown_will_bytes);
  add_payload(row, shown, shown.size() < will->body_bytes);
  if (!will->user.empty() && (request.is_monitor() || will->user == request.user.name))
    row["user"] = will->user;
  co_return row;
}

awaitable<Response> get_mqtt_session(Context& context, Request request) {
  const auto described = co_await describe_session(context, request);
  if (!described) co_return described.error();
  SessionRows rows(context, {described->session});
  if (auto refused = co_await rows.add_connections(context, request)) co_return *std::move(refused);
  co_await rows.add_lengths(context.inspector);
  json::object row = rows.json(0);
  row["qos2_from_client"] = described->details.unreleased;
  row["qos2_to_client"] = described->details.uncompleted;
  row["will"] = nullptr;
  if (described->session.has_will) {
    auto will = co_await will_json(context, request, described->details);
    if (!will) co_return will.error();
    row["will"] = *std::move(will);
  }
  co_return Response{200, std::move(row)};
}

json::object subscription_json(const catalog::BindingInfo& binding, bool sparkplug) {
  const mqtt::Subscription subscription = mqtt::subscription_of(binding, sparkplug);
  const mqtt::SubscriptionOptions& options = subscription.options;
  return {{"name", subscription.text},
          {"qos", options.qos},
          {"no_local", options.no_local},
          {"retain_as_published", options.retain_as_published},
          {"retain_handling", std::to_underlying(options.retain_handling)},
          {"id", subscription.id == 0 ? json::value() : json::value(subscription.id)},
          {"queue", subscription.queue}};
}

awaitable<Response> get_mqtt_subscriptions(Context& context, Request request) {
  const auto described = co_await describe_session(context, request);
  if (!described) co_return described.error();
  const mqtt::MqttSessionKey& key = described->session.key;
  co_return co_await aside(context.inspector, [&, catalog = context.catalog()] {
    const auto all = std::make_shared<std::vector<catalog::MqttBindings::Pointer>>();
    for (std::uint8_t qos = 0; qos <= 1; ++qos)
      for (auto& binding :
           catalog->mqtt_bindings().of(key.vhost, mqtt::mqtt_queue_name(key.client_id, qos)))
        if (binding->source == context.settings.mqtt_exchange) all->push_back(std::move(binding));
    const auto at = [all, sparkplug = context.settings.mqtt_sparkplug](std::size_t index) {
      return subscription_json(*(*all)[index], sparkplug);
    };
    return rows_response(request, {all->size(), at, all->size() * sizeof(all->front())});
  });
}

std::string session_action(std::string_view verb, const Request& request) {
  return service::name_in_vhost(verb, request.at("client"), request.at("vhost"));
}

awaitable<Response> disconnect_mqtt_client(Context& context, Request request) {
  const auto described = co_await describe_session(context, request);
  if (!described) co_return described.error();
  if (!described->session.node) co_return bad_request("the client is not connected");
  SessionRows rows(context, {described->session});
  if (auto refused = co_await rows.add_connections(context, request)) co_return *std::move(refused);
  const auto& connection = rows.connection(0);
  if (!request.is_administrator() && (!connection || connection->user != request.user.name))
    co_return not_authorised("Not administrator user");
  const bool closed = connection && co_await await_value<bool>([&](auto done) {
                        context.close_connection(connection->name, "Disconnected by an operator",
                                                 copyable(std::move(done)), nullptr);
                      });
  if (!closed)
    co_return refusal({ReplyCode::internal_error,
                       "the client has just left, or its node did not answer: try again"});
  service::log_audit(actor_of(request), session_action("disconnect MQTT client", request), "done");
  co_return Response{204, nullptr};
}

// A clean start needs the same permission. A session without queues is judged by the one that it
// would get, because deleting it disconnects its client and publishes its will.
awaitable<std::optional<Response>> refuse_session_deletion(const catalog::Snapshot& catalog,
                                                           const Request& request,
                                                           const std::vector<QueueId>& queues) {
  if (request.is_administrator()) co_return std::nullopt;
  std::vector<std::string> names;
  for (const QueueId id : queues)
    names.push_back(catalog.queue(id)->name);
  if (names.empty()) names.push_back(mqtt::mqtt_queue_name(request.at("client"), 1));
  for (const std::string& name : names) {
    const auth::Decision decision =
        co_await may_access(catalog, request, auth::Resource::queue, auth::Access::configure, name);
    if (decision == auth::Decision::unavailable) co_return authorizer_outage();
    if (decision != auth::Decision::allowed)
      co_return not_authorised(fmt::format("configure access to queue '{}' refused", name));
  }
  co_return std::nullopt;
}

// Takes the session over with a clean start, and leaves at once without an expiry interval. The
// group's leader then closes the old connection, publishes its will and deletes the queues, as for
// any session that ends.
awaitable<Result<void>> end_session_record(std::shared_ptr<service::ReactorContext> service,
                                           GroupId group, mqtt::MqttSessionKey key) {
  GroupWriter writer(std::move(service));
  writer.add(group, mqtt::command_of(
                        {.action = mqtt::MqttAction::connect, .key = key, .clean_start = true}));
  writer.add(group, mqtt::command_of({.action = mqtt::MqttAction::disconnect, .key = key}));
  const std::vector<queue::Outcome> outcomes = co_await writer.commit_with_values();
  writer.close();
  if (outcomes[0].code == queue::OutcomeCode::rejected)
    co_return fail(ReplyCode::resource_error,
                   "the limit on MQTT sessions or their unsent wills is reached: try again later");
  if (outcomes[0].code != queue::OutcomeCode::ok || outcomes[1].code != queue::OutcomeCode::ok)
    co_return fail(ReplyCode::internal_error,
                   "the session's group did not confirm the deletion, which may still happen");
  co_return Result<void>();
}

awaitable<bool> await_deletion_of(Context& context, const std::vector<QueueId>& queues) {
  boost::asio::steady_timer timer(co_await boost::asio::this_coro::executor);
  const auto exists = [&](QueueId id) { return context.catalog()->queue(id) != nullptr; };
  for (const BootTime end = runtime::boot_now() + session_cleanup_time;
       std::ranges::any_of(queues, exists);) {
    if (runtime::boot_now() >= end) co_return false;
    timer.expires_after(session_cleanup_poll);
    co_await timer.async_wait(boost::asio::as_tuple(boost::asio::use_awaitable));
  }
  co_return true;
}

awaitable<Response> delete_mqtt_session(Context& context, Request request) {
  const auto described = co_await describe_session(context, request);
  if (!described) co_return described.error();
  const mqtt::MqttSessionKey& key = described->session.key;
  const auto catalog = context.catalog();
  const auto queues = mqtt::mqtt_session_queues(*catalog, key.vhost, key.client_id);
  if (auto refused = co_await refuse_session_deletion(*catalog, request, queues))
    co_return *std::move(refused);
  // The commands cannot be withdrawn, so a node that is cut off must not queue them.
  const auto service = context.service();
  if (!service || !service->definitions().may_route())
    co_return refusal({ReplyCode::internal_error, "the node has no contact with its cluster"});
  const Result<void> ended =
      co_await end_session_record(service, mqtt::mqtt_session_group(*catalog, key), key);
  const std::string action = session_action("delete MQTT session", request);
  if (!ended && ended.error().code == ReplyCode::internal_error)
    service::log_audit(actor_of(request), action, "outcome unknown, " + ended.error().text);
  if (!ended) co_return refusal(ended.error());
  service::log_audit(actor_of(request), action, "done");
  if (co_await await_deletion_of(context, queues)) co_return Response{204, nullptr};
  co_return refusal({ReplyCode::internal_error,
                     "the session has ended, but its queues are not deleted yet; the cluster "
                     "continues with that"});
}

}  // namespace

std::span<const Route> stored_session_routes() {
  static constexpr auto routes = std::to_array<Route>({
      {"GET", "warren/mqtt-sessions", list_mqtt_sessions, Access::login},
      {"GET", "warren/mqtt-sessions/:vhost", list_mqtt_sessions, Access::vhost},
      {"GET", "warren/mqtt-sessions/:vhost/:client", get_mqtt_session, Access::vhost,
       Quorum::needed_to_read},
      {"DELETE", "warren/mqtt-sessions/:vhost/:client", delete_mqtt_session, Access::vhost},
      {"GET", "warren/mqtt-sessions/:vhost/:client/subscriptions", get_mqtt_subscriptions,
       Access::vhost},
      {"DELETE", "warren/mqtt-sessions/:vhost/:client/connection", disconnect_mqtt_client,
       Access::vhost, Quorum::not_needed},
  });
  return routes;
}

}  // namespace warren::http
