#include "broker/protocols/http/messaging/browse_messages.h"

#include <fmt/format.h>

#include <array>
#include <boost/asio/awaitable.hpp>
#include <boost/json/array.hpp>
#include <boost/json/object.hpp>
#include <charconv>
#include <cstddef>
#include <cstdint>
#include <expected>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>

#include "broker/base/result.h"
#include "broker/protocols/http/awaitables.h"
#include "broker/protocols/http/catalog_change.h"
#include "broker/protocols/http/context.h"
#include "broker/protocols/http/message_admin/message_reference.h"
#include "broker/protocols/http/messaging/message_json.h"
#include "broker/protocols/http/request.h"
#include "broker/protocols/http/routes.h"
#include "broker/protocols/http/visibility.h"
#include "broker/queue/index/message_levels.h"
#include "broker/runtime/system_clock.h"

namespace warren::http {

namespace {

namespace json = boost::json;
using boost::asio::awaitable;

// Bounds on the cost of one request. A client continues from the response's `next`.
constexpr Milliseconds max_search_time{2000};

constexpr std::size_t max_read_bytes = 64u << 20;

constexpr std::size_t shown_factor = 16;  // how much short headers grow as JSON

constexpr std::uint64_t max_messages = 100;

constexpr std::uint64_t max_payload_bytes = 1u << 20;

struct Search {
  std::string key;      // empty: all messages
  std::string any_key;  // the same, but it may also be the routing key
  std::optional<std::string> routing_key;
  std::uint64_t from = 0;
  PageOptions options;
};

constexpr std::uint64_t in_level = (std::uint64_t{1} << position_shift) - 1;

// Returns false if the parameter is present but invalid or too large.
bool read_number(const Request& request, const char* name, std::uint64_t most,
                 std::uint64_t& number) {
  const auto text = request.query_value(name);
  if (!text) return true;
  const char* end = text->data() + text->size();
  const auto [stop, error] = std::from_chars(text->data(), end, number);
  return error == std::errc() && stop == end && number <= most;
}

std::expected<Search, Response> search_of(const Request& request) {
  const auto options = page_options_of(request);
  if (!options) return std::unexpected(options.error());
  Search search;
  search.options = *options;
  search.key = request.query_value("key").value_or("");
  search.any_key = request.query_value("search").value_or("");
  search.routing_key = request.query_value("routing_key");
  if (!read_number(request, "from", position_end - 1, search.from))
    return std::unexpected(
        bad_request("from must be the `next` value of an earlier response, or an offset"));
  return search;
}

using Page = Result<queue::BrowsedPage>;

using Part = Result<std::optional<Bytes>>;

bool is_wanted(const Search& search, const queue::Content& content) {
  if (search.routing_key && content.routing_key != *search.routing_key) return false;
  if (!search.key.empty() && !message_has_key(content, search.key)) return false;
  return search.any_key.empty() || content.routing_key == search.any_key ||
         message_has_key(content, search.any_key);
}

json::object row_of(const QueueLocation& location, const QueueLog& log,
                    const queue::Delivery& message, const Payload& payload) {
  json::object row = message_json(message, payload);
  row["position"] = position_of(*message.offset);
  if (location.stream)
    row["offset"] = message.offset->value;
  else
    row["state"] = message.held.checkout == CheckoutId() ? "ready" : "unacknowledged";
  row["id"] = to_text(MessageReference{log, message.held.message, Stamp()});
  return row;
}

awaitable<Response> get_messages(Context& context, Request request) {
  const auto location = co_await readable_queue(context, request);
  if (!location) co_return location.error();
  const auto search = search_of(request);
  if (!search) co_return search.error();
  const QueueLog log = log_of(*context.catalog(), *location);
  json::array rows;
  std::size_t read = 0, bytes = 0;
  const auto full = [&] {
    return rows.size() == search->options.count || bytes >= max_shown_bytes;
  };
  std::optional<Ordinal> next = ordinal_of(search->from);
  std::optional<Ordinal> last;  // the last offset of a non-empty stream
  const BootTime end = runtime::boot_now() + max_search_time;
  while (next && !full() && read < max_read_bytes && runtime::boot_now() < end) {
    const Page page = co_await read_page(context, *location, *next);
    if (!page) co_return refusal(page.error());
    next = page->next < page->end ? std::optional(page->next) : std::nullopt;
    if (location->stream && page->end) last = page->end.previous();
    for (const queue::Delivery& message : page->messages) {
      if (full()) {
        next = message.offset;
        break;
      }
      read += message.content.size();
      if (!is_wanted(*search, message.content)) continue;
      const auto payload =
          co_await read_payload(context, location->group, message, search->options);
      if (!payload) co_return refusal(payload.error());
      if (!*payload) continue;
      bytes += shown_bytes_of(message, **payload);
      rows.push_back(row_of(*location, log, message, **payload));
    }
  }
  json::object answer{{"messages", std::move(rows)},
                      {"next", next ? json::value(position_of(*next)) : nullptr}};
  if (last) answer["last_offset"] = last->value;
  co_return Response{200, std::move(answer)};
}

awaitable<Response> browse_any_queue(Context& context, Request request) {
  return get_messages(context, as_node(std::move(request)));
}

}  // namespace

std::uint64_t position_of(Ordinal ordinal) {
  return std::uint64_t{queue::level_of(ordinal).value} << position_shift |
         (ordinal.value & in_level);
}

Ordinal ordinal_of(std::uint64_t position) {
  return Ordinal((position >> position_shift) << queue::level_shift | (position & in_level));
}

awaitable<Page> read_page(Context& context, QueueLocation location, Ordinal from) {
  return await_value<Page>([&context, location, from](auto done) {
    context.browse(location.group, location.queue, from, copyable(std::move(done)));
  });
}

awaitable<Part> read_part(Context& context, GroupId group, MessageId part) {
  return await_value<Part>([&context, group, part](auto done) {
    context.fetch(group, part, copyable(std::move(done)));
  });
}

std::expected<PageOptions, Response> page_options_of(const Request& request) {
  PageOptions options;
  if (!read_number(request, "count", max_messages, options.count) || options.count == 0)
    return std::unexpected(
        bad_request(fmt::format("count must be a number from 1 to {}", max_messages)));
  if (!read_number(request, "truncate", max_payload_bytes, options.truncate))
    return std::unexpected(
        bad_request(fmt::format("truncate must be a number up to {}", max_payload_bytes)));
  const std::string encoding = request.query_value("encoding").value_or("auto");
  if (encoding != "auto" && encoding != "base64")
    return std::unexpected(bad_request("encoding must be auto or base64"));
  options.as_text = encoding == "auto";
  return options;
}

awaitable<Result<std::optional<Payload>>> read_payload(Context& context, GroupId group,
                                                       queue::Delivery message,
                                                       PageOptions options) {
  Payload payload;
  payload.as_text = options.as_text;
  // Reads one extra byte to detect truncation. REQUIRES: that byte has not been read yet.
  const auto append = [&](std::string_view bytes) {
    payload.bytes += bytes.substr(0, options.truncate + 1 - payload.bytes.size());
  };
  for (const queue::BodyPart& part : message.parts) {
    if (payload.bytes.size() > options.truncate) break;
    const Part bytes = co_await read_part(context, group, part.at);
    if (!bytes) co_return std::unexpected(bytes.error());
    if (!*bytes) co_return std::nullopt;
    append((*bytes)->view());
  }
  if (payload.bytes.size() <= options.truncate) append(message.content.body);
  payload.cut = payload.bytes.size() > options.truncate;
  if (payload.cut) payload.bytes.resize(options.truncate);
  co_return payload;
}

std::size_t shown_bytes_of(const queue::Delivery& message, const Payload& payload) {
  return payload.bytes.size() + shown_factor * message.content.properties.size();
}

std::span<const Route> browse_routes() {
  static constexpr auto routes = std::to_array<Route>({
      {"GET", "queues/:vhost/:queue/messages", get_messages, Access::vhost},
      {"GET", "warren/queues/:vhost/:queue/messages", browse_any_queue, Access::administrator},
  });
  return routes;
}

}  // namespace warren::http
