// Searches a queue, and lists its delayed messages. See docs/operate/messages.md.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <array>
#include <cstddef>
#include <expected>
#include <string>
#include <string_view>
#include <utility>

#include "broker/protocols/http/catalog_change.h"
#include "broker/protocols/http/message_admin/managed_queue.h"
#include "broker/protocols/http/message_admin/queue_search.h"
#include "broker/protocols/http/routes.h"
#include "broker/protocols/http/server/request_memory.h"

namespace warren::http {

namespace {

constexpr std::size_t max_condition_bytes = 1024;
// A page, a part of a large body, and the response.
constexpr std::size_t search_memory_bytes = 8u << 20;

constexpr auto search_parameters = std::to_array<std::string_view>(
    {"header", "value", "key", "text", "state", "cursor", "count", "truncate", "encoding"});
// Every route accepts these.
constexpr auto common_parameters =
    std::to_array<std::string_view>({"dots", "escape_bytes", "reason"});

std::expected<MessageFilter, Response> message_filter_of(const Request& request) {
  // A misspelled condition must not select all messages for a deletion.
  for (const auto& [name, value] : request.query)
    if (std::ranges::find(search_parameters, name) == search_parameters.end() &&
        std::ranges::find(common_parameters, name) == common_parameters.end())
      return std::unexpected(bad_request(
          fmt::format("unknown parameter '{}'; use {}", name, fmt::join(search_parameters, ", "))));
  for (const char* name : {"header", "value", "key", "text"})
    if (request.query_value(name).value_or("").size() > max_condition_bytes)
      return std::unexpected(
          bad_request(fmt::format("{} must have at most {} bytes", name, max_condition_bytes)));
  MessageFilter filter;
  filter.header = request.query_value("header").value_or("");
  filter.value = request.query_value("value");
  filter.key = request.query_value("key").value_or("");
  filter.text = request.query_value("text").value_or("");
  if (filter.value && filter.header.empty())
    return std::unexpected(bad_request("value needs the name of a header in `header`"));
  const std::string state =
      request.path.back() == "delayed" ? "delayed" : request.query_value("state").value_or("");
  if (state == "ready")
    filter.state = queue::MessageState::ready;
  else if (state == "unacknowledged")
    filter.state = queue::MessageState::unacknowledged;
  else if (state == "delayed")
    filter.state = queue::MessageState::delayed;
  else if (!state.empty())
    return std::unexpected(bad_request("state must be ready, unacknowledged or delayed"));
  return filter;
}

Response search_outdated() {
  return error_response(409, "conflict",
                        "the queue was declared again or moved to another group since this search "
                        "began. Start the search again");
}

std::expected<SearchCursor, Response> search_cursor_of(const Request& request,
                                                       const QueueLog& log) {
  const std::string text = request.query_value("cursor").value_or("");
  if (text.empty()) return SearchCursor{log, {}};
  const auto cursor = parse_search_cursor(text);
  if (!cursor)
    return std::unexpected(bad_request("cursor must be the `cursor` value of an earlier response"));
  if (cursor->log != log) return std::unexpected(search_outdated());
  return *cursor;
}

boost::asio::awaitable<Response> search_queue(Context& context, Request request) {
  const auto location = co_await managed_queue(context, request);
  if (!location) co_return location.error();
  const auto filter = message_filter_of(request);
  if (!filter) co_return filter.error();
  const auto options = page_options_of(request);
  if (!options) co_return options.error();
  const auto cursor = search_cursor_of(request, log_of(*context.catalog(), *location));
  if (!cursor) co_return cursor.error();
  if (auto refused = co_await reserve(request, search_memory_bytes)) co_return *std::move(refused);
  // The conditions are not logged, because they may be personal data.
  const bool has_conditions =
      !filter->header.empty() || !filter->key.empty() || !filter->text.empty();
  if (!cursor->scan.newest && (request.path.back() == "search" || has_conditions))
    audit_queue_action(request, "search", "requested");

  QueueSearch search(context,
                     {*cursor, location->stream, *filter, *options, request.client_has_left});
  auto body = co_await search.run();
  // The former group of a queue drops its messages, so the search may have missed some.
  const auto catalog = context.catalog();
  if (const catalog::QueueInfo* queue = catalog->queue(location->queue);
      queue != nullptr && queue->group != location->group)
    co_return search_outdated();
  co_return body ? Response{200, *std::move(body)} : refusal(body.error());
}

}  // namespace

std::span<const Route> message_search_routes() {
  static constexpr auto routes = std::to_array<Route>({
      {"GET", "warren/queues/:vhost/:queue/search", search_queue, Access::vhost,
       Quorum::needed_to_read},
      {"GET", "warren/queues/:vhost/:queue/delayed", search_queue, Access::vhost,
       Quorum::needed_to_read},
  });
  return routes;
}

}  // namespace warren::http
