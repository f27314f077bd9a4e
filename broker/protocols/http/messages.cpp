// GET /api/queues/vhost/name/messages: what is in a queue or a stream, by key or page by page,
// whoever has it. Takes nothing and changes nothing.
#include <fmt/format.h>

#include <boost/json/array.hpp>
#include <charconv>
#include <expected>
#include <memory>
#include <optional>
#include <utility>

#include "broker/protocols/http/collect.h"
#include "broker/protocols/http/message_json.h"
#include "broker/protocols/http/readable_queue.h"
#include "broker/protocols/http/resources.h"
#include "broker/queue/message_levels.h"
#include "broker/runtime/system_clock.h"

namespace warren::http {

namespace {

namespace json = boost::json;

// What one request may cost; whoever wants more goes on where it ended.
constexpr Milliseconds longest_search{2000};
constexpr std::size_t most_read = 64u << 20;  // octets of messages
constexpr std::size_t most_shown = 4u << 20;  // octets of payloads and headers, but for the last
constexpr std::size_t shown_factor = 16;      // what a short header takes as JSON
constexpr std::uint64_t most_messages = 100;
constexpr std::uint64_t longest_payload = 1u << 20;

struct Search {
  std::string key;  // empty: all
  std::uint64_t from = 0, count = 10, truncate = 50'000;
  bool as_text = true;
};

// An ordinal has its queue's level in the top octet. JSON's readers know whole numbers below 2^53:
// as shown, the level is above 45 bits.
constexpr unsigned shown_shift = 45;
constexpr std::uint64_t shown_end = std::uint64_t{256} << shown_shift;
constexpr std::uint64_t in_level = (std::uint64_t{1} << shown_shift) - 1;

std::uint64_t shown(Ordinal place) {
  return std::uint64_t{queue::level_of(place).value} << shown_shift | (place.value & in_level);
}
Ordinal place_of(std::uint64_t shown) {
  return Ordinal((shown >> shown_shift) << queue::level_shift | (shown & in_level));
}

// False: it is there, and no such number.
bool read_number(const Request& request, const char* name, std::uint64_t most,
                 std::uint64_t& number) {
  const auto text = request.query_value(name);
  if (!text) return true;
  const char* end = text->data() + text->size();
  const auto [stop, error] = std::from_chars(text->data(), end, number);
  return error == std::errc() && stop == end && number <= most;
}

std::expected<Search, Response> search_of(const Request& request) {
  Search search;
  search.key = request.query_value("key").value_or("");
  if (!read_number(request, "count", most_messages, search.count) || search.count == 0)
    return std::unexpected(
        bad_request(fmt::format("count must be a number from 1 to {}", most_messages)));
  if (!read_number(request, "truncate", longest_payload, search.truncate))
    return std::unexpected(
        bad_request(fmt::format("truncate must be a number up to {}", longest_payload)));
  if (!read_number(request, "from", shown_end - 1, search.from))
    return std::unexpected(bad_request("from must be what an answer said as next, or an offset"));
  const std::string encoding = request.query_value("encoding").value_or("auto");
  if (encoding != "auto" && encoding != "base64")
    return std::unexpected(bad_request("encoding must be auto or base64"));
  search.as_text = encoding == "auto";
  return search;
}

// For callbacks that are asked for as ones that can be copied.
template <typename Value>
std::function<void(Value)> shared(auto done) {
  auto once = std::make_shared<decltype(done)>(std::move(done));
  return [once](Value value) { (*once)(std::move(value)); };
}

using Page = Result<queue::BrowsedPage>;
using Part = Result<std::optional<Bytes>>;

boost::asio::awaitable<Page> read_page(Definitions& definitions, QueuePlace place, Ordinal from) {
  return await_value<Page>([&definitions, place, from](auto done) {
    definitions.browse(place.group, place.queue, from, shared<Page>(std::move(done)));
  });
}

boost::asio::awaitable<Part> read_part(Definitions& definitions, GroupId group, MessageId part) {
  return await_value<Part>([&definitions, group, part](auto done) {
    definitions.fetch(group, part, shared<Part>(std::move(done)));
  });
}

// The first octets of the body. Nothing: it went meanwhile.
boost::asio::awaitable<Result<std::optional<Payload>>> read_payload(Definitions& definitions,
                                                                    GroupId group,
                                                                    queue::Delivery message,
                                                                    Search search) {
  Payload payload;
  payload.as_text = search.as_text;
  // One octet more than wanted says that the body goes on. REQUIRES: it is not there yet.
  const auto append = [&](std::string_view octets) {
    payload.octets += octets.substr(0, search.truncate + 1 - payload.octets.size());
  };
  for (const queue::BodyPart& part : message.parts) {
    if (payload.octets.size() > search.truncate) break;
    const Part octets = co_await read_part(definitions, group, part.at);
    if (!octets) co_return std::unexpected(octets.error());
    if (!*octets) co_return std::nullopt;
    append((*octets)->view());
  }
  if (payload.octets.size() <= search.truncate) append(message.content.body);
  payload.cut = payload.octets.size() > search.truncate;
  if (payload.cut) payload.octets.resize(search.truncate);
  co_return payload;
}

json::object row_of(const QueuePlace& place, const queue::Delivery& message,
                    const Payload& payload) {
  json::object row = message_json(message, payload);
  if (place.stream)
    row["offset"] = message.offset->value;
  else
    row["state"] = message.held.checkout == CheckoutId() ? "ready" : "unacknowledged";
  return row;
}

}  // namespace

boost::asio::awaitable<Response> get_messages(Definitions& definitions, Request request) {
  const auto place = readable_queue(definitions, request);
  if (!place) co_return place.error();
  const auto search = search_of(request);
  if (!search) co_return search.error();
  json::array rows;
  std::size_t read = 0, octets = 0;
  const auto full = [&] { return rows.size() == search->count || octets >= most_shown; };
  std::optional<Ordinal> next = place_of(search->from);
  const BootTime end = runtime::boot_now() + longest_search;
  while (next && !full() && read < most_read && runtime::boot_now() < end) {
    const Page page = co_await read_page(definitions, *place, *next);
    if (!page) co_return refusal(page.error());
    next = page->next < page->end ? std::optional(page->next) : std::nullopt;
    for (const queue::Delivery& message : page->messages) {
      if (full()) {
        next = message.offset;
        break;
      }
      read += message.content.size();
      if (!search->key.empty() && !has_key(message.content, search->key)) continue;
      const auto payload = co_await read_payload(definitions, place->group, message, *search);
      if (!payload) co_return refusal(payload.error());
      if (!*payload) continue;
      octets += (*payload)->octets.size() + shown_factor * message.content.properties.size();
      rows.push_back(row_of(*place, message, **payload));
    }
  }
  co_return Response{200, json::object{{"messages", std::move(rows)},
                                       {"next", next ? json::value(shown(*next)) : nullptr}}};
}

}  // namespace warren::http
