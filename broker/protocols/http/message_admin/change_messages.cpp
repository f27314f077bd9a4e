// Deletes chosen messages, cancels delayed ones, or delivers them now. See
// docs/operate/messages.md.
#include <fmt/format.h>

#include <array>
#include <boost/json/array.hpp>
#include <boost/json/object.hpp>
#include <cstddef>
#include <expected>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "broker/protocols/http/body.h"
#include "broker/protocols/http/catalog_change.h"
#include "broker/protocols/http/message_admin/managed_queue.h"
#include "broker/protocols/http/message_admin/message_reference.h"
#include "broker/protocols/http/messaging/group_writer.h"
#include "broker/protocols/http/routes.h"

namespace warren::http {

namespace {

namespace json = boost::json;

constexpr std::size_t max_changed_messages = 1000;
constexpr std::string_view stale_result = "stale", unknown_result = "unknown";

// A mistake must not change other messages than those that were meant, so this is strict.
std::expected<std::vector<MessageReference>, Response> chosen_messages(const Request& request) {
  const auto members = members_of(request);
  if (!members) return std::unexpected(members.error());
  const json::value* ids = members->if_contains("ids");
  if (ids == nullptr || members->size() > 1 || !ids->is_array() || ids->get_array().empty() ||
      ids->get_array().size() > max_changed_messages)
    return std::unexpected(bad_request(fmt::format(
        "the only field must be ids, an array of 1 to {} ids of messages", max_changed_messages)));
  std::vector<MessageReference> chosen;
  for (const json::value& id : ids->get_array()) {
    const auto reference = id.is_string() ? parse_message_reference(id.get_string()) : std::nullopt;
    if (!reference)
      return std::unexpected(bad_request(
          fmt::format("id number {} is not the `id` of a message from a search or a listing. No "
                      "message was changed",
                      chosen.size() + 1)));
    chosen.push_back(*reference);
  }
  return chosen;
}

std::string_view change_result_of(const queue::Outcome& outcome) {
  constexpr auto names =
      std::to_array<std::string_view>({"deleted", "made_ready", "gone", "held", "not_delayed"});
  if (outcome.code == queue::OutcomeCode::queue_gone) return stale_result;
  if (outcome.code != queue::OutcomeCode::ok || outcome.value >= names.size())
    return unknown_result;
  return names[outcome.value];
}

// Returns the result for each message.
boost::asio::awaitable<std::vector<std::string_view>> commit_changes(
    GroupWriter& writer, QueueLog log, queue::MessageAction action,
    const std::vector<MessageReference>& chosen) {
  for (const auto& [own_log, message, due] : chosen)
    if (own_log == log)
      writer.add(log.group, queue::ChangeMessage{{}, log.queue, {action, message, due}});
  const std::vector<queue::Outcome> outcomes = co_await writer.commit_with_values();
  std::vector<std::string_view> results;
  auto outcome = outcomes.begin();
  for (const MessageReference& reference : chosen)
    results.push_back(reference.log == log ? change_result_of(*outcome++) : stale_result);
  co_return results;
}

Response report_changes(const Request& request, std::string_view action,
                        const std::vector<MessageReference>& chosen,
                        const std::vector<std::string_view>& results) {
  json::array rows;
  std::map<std::string_view, std::size_t> counts;
  for (std::size_t i = 0; i < chosen.size(); ++i) {
    rows.push_back(json::object{{"id", to_text(chosen[i])}, {"result", results[i]}});
    ++counts[results[i]];
  }
  const bool is_known = !counts.contains(unknown_result);
  std::string outcome = is_known ? "done" : "outcome unknown";
  for (const auto& [result, count] : counts)
    outcome += fmt::format(", {} {}", count, result);
  audit_queue_action(request, action, outcome);
  Response response{200, json::object()};
  if (!is_known)
    response = refusal({ReplyCode::internal_error,
                        "the queue did not confirm in time, and the messages may still be "
                        "changed. It is safe to repeat the request"});
  response.body.get_object()["messages"] = std::move(rows);
  return response;
}

boost::asio::awaitable<Response> change_messages(Context& context, Request request,
                                                 queue::MessageAction action,
                                                 std::string_view audited_action) {
  const auto location = co_await managed_queue(context, request);
  if (!location) co_return location.error();
  if (location->stream && action == queue::MessageAction::remove)
    co_return bad_request(
        "messages cannot be deleted from a stream; delayed ones can be cancelled");
  const auto chosen = chosen_messages(request);
  if (!chosen) co_return chosen.error();
  const auto service = context.service();
  if (!service || service->is_stopped())
    co_return refusal({ReplyCode::internal_error, "this node is not accepting clients"});
  GroupWriter writer(service);
  const auto results =
      co_await commit_changes(writer, log_of(*context.catalog(), *location), action, *chosen);
  writer.close();
  co_return report_changes(request, audited_action, *chosen, results);
}

boost::asio::awaitable<Response> delete_chosen(Context& context, Request request) {
  return change_messages(context, std::move(request), queue::MessageAction::remove,
                         "delete messages of");
}

boost::asio::awaitable<Response> cancel_delayed(Context& context, Request request) {
  return change_messages(context, std::move(request), queue::MessageAction::cancel,
                         "cancel delayed messages of");
}

boost::asio::awaitable<Response> deliver_delayed(Context& context, Request request) {
  return change_messages(context, std::move(request), queue::MessageAction::deliver_now,
                         "deliver delayed messages of");
}

}  // namespace

std::span<const Route> message_change_routes() {
  static constexpr auto routes = std::to_array<Route>({
      {"POST", "warren/queues/:vhost/:queue/messages/delete", delete_chosen, Access::vhost},
      {"POST", "warren/queues/:vhost/:queue/delayed/cancel", cancel_delayed, Access::vhost},
      {"POST", "warren/queues/:vhost/:queue/delayed/deliver", deliver_delayed, Access::vhost},
  });
  return routes;
}

}  // namespace warren::http
