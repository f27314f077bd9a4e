// Shows and resets the offsets at which a stream's consumers resume: the tracked ones of AMQP and
// STOMP, and those that clients have stored. A Warren extension.
#include <algorithm>
#include <array>
#include <boost/asio/awaitable.hpp>
#include <boost/json/array.hpp>
#include <boost/json/object.hpp>
#include <boost/system/error_code.hpp>
#include <cstddef>
#include <cstdint>
#include <limits>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>

#include "broker/base/result.h"
#include "broker/catalog/arguments.h"
#include "broker/json/fields.h"
#include "broker/protocols/http/awaitables.h"
#include "broker/protocols/http/body.h"
#include "broker/protocols/http/catalog_change.h"
#include "broker/protocols/http/context.h"
#include "broker/protocols/http/listing.h"
#include "broker/protocols/http/request.h"
#include "broker/protocols/http/routes.h"
#include "broker/protocols/http/streams/lag_json.h"
#include "broker/protocols/http/streams/stored_offsets.h"
#include "broker/protocols/http/visibility.h"
#include "broker/runtime/system_clock.h"

namespace warren::http {

namespace {

namespace json = boost::json;
using boost::asio::awaitable;
using queue::StreamPoint;
using queue::StreamReading;
using Answer = Result<queue::ReaderOffsets>;

constexpr std::size_t max_tag_bytes = 255;  // bytes: an AMQP short string

awaitable<Answer> ask(Context& context, GroupId group, QueueId queue,
                      std::optional<queue::OffsetReset> reset) {
  return await_value<Answer>([&context, group, queue, reset = std::move(reset)](auto done) {
    context.offsets(group, queue, reset, copyable(std::move(done)));
  });
}

json::object offset_row(const queue::ReaderOffset& reader) {
  return {{"consumer", reader.consumer}, {"offset", reader.next.value}};
}

std::optional<std::uint64_t> parse_offset(const json::value& value) {
  boost::system::error_code error;
  const auto number = value.to_number<std::uint64_t>(error);
  return error ? std::nullopt : std::optional(number);
}

std::optional<StreamReading> point_named(std::string_view name) {
  if (name == "first") return StreamReading{.from = StreamPoint::first, .filters = {}};
  if (name == "last") return StreamReading{.from = StreamPoint::last, .filters = {}};
  if (name == "next") return StreamReading{.from = StreamPoint::next, .filters = {}};
  const auto ago = catalog::age_in_ms(name);
  if (!ago) return std::nullopt;
  const std::uint64_t now = runtime::wall_ms_now();
  return StreamReading{.from = StreamPoint::time, .at = now - std::min(now, *ago), .filters = {}};
}

// Accepts the forms of x-stream-offset. Empty if the value is invalid.
std::optional<StreamReading> point_of(const json::value& value) {
  if (const auto* name = value.if_string()) return point_named({name->data(), name->size()});
  if (const auto offset = parse_offset(value))
    return StreamReading{.from = StreamPoint::offset, .at = *offset, .filters = {}};
  const json::object* members = value.if_object();
  const json::value* moment = members == nullptr ? nullptr : members->if_contains("timestamp");
  const auto seconds = moment == nullptr ? std::nullopt : parse_offset(*moment);
  if (!seconds) return std::nullopt;
  const std::uint64_t latest = std::numeric_limits<std::uint64_t>::max() / 1000;
  return StreamReading{
      .from = StreamPoint::time, .at = std::min(*seconds, latest) * 1000, .filters = {}};
}

awaitable<Response> get_offsets(Context& context, Request request) {
  const auto catalog = context.catalog();
  const catalog::QueueInfo* found =
      catalog ? catalog->queue(request.at("vhost"), request.at("queue")) : nullptr;
  if (found == nullptr) co_return not_found();
  const Answer answer = co_await ask(context, found->group, found->id, std::nullopt);
  if (!answer) co_return refusal(answer.error());
  auto stored = co_await stored_offset_rows(context, found->id);
  if (!stored) co_return refusal(stored.error());
  json::array rows;
  for (const queue::ReaderOffset& reader : *answer)
    rows.push_back(offset_row(reader));
  rows.insert(rows.end(), stored->begin(), stored->end());
  co_await add_offset_lags(context.inspector, request, rows);
  co_return list_response(request, std::move(rows));
}

// For a request without the member `stored`: true if the consumer has only a stored offset.
awaitable<Result<bool>> means_stored(Context& context, QueueLocation location, std::string name) {
  const auto is_stored = co_await has_stored_offset(context, location.queue, name);
  if (!is_stored || !*is_stored) co_return is_stored;
  const Answer tracked = co_await ask(context, location.group, location.queue, std::nullopt);
  if (!tracked) co_return std::unexpected(tracked.error());
  co_return std::ranges::count(*tracked, name, &queue::ReaderOffset::consumer) == 0;
}

// The response is the consumer's new offset.
awaitable<Response> put_offset(Context& context, Request request) {
  const auto location = co_await readable_queue(context, request);
  if (!location) co_return location.error();
  const auto members = members_of(request);
  if (!members) co_return members.error();
  const json::value* given = members->if_contains("offset");
  const auto to = given == nullptr ? std::nullopt : point_of(*given);
  if (!to)
    co_return bad_request(
        "offset must be first, last, next, a number, an age such as \"1h\", or "
        "{\"timestamp\": seconds}");
  queue::OffsetReset reset{json_util::text_at(*members, "consumer"), *to};
  if (reset.consumer.size() > max_tag_bytes)
    co_return bad_request("a consumer tag must be at most 255 bytes long");
  const json::value* stored = members->if_contains("stored");
  if (stored != nullptr && !stored->is_bool())
    co_return bad_request("stored must be true or false");
  Result<bool> is_stored = stored != nullptr && stored->get_bool();
  if (stored == nullptr) is_stored = co_await means_stored(context, *location, reset.consumer);
  if (!is_stored) co_return refusal(is_stored.error());
  if (*is_stored) co_return co_await reset_stored_offset(context, location->queue, reset);
  const Answer answer = co_await ask(context, location->group, location->queue, std::move(reset));
  if (!answer) co_return refusal(answer.error());
  co_return Response{200, offset_row(answer->front())};
}

}  // namespace

std::span<const Route> stream_offset_routes() {
  static constexpr auto routes = std::to_array<Route>({
      {"GET", "queues/:vhost/:queue/offsets", get_offsets, Access::vhost},
      {"PUT", "queues/:vhost/:queue/offsets", put_offset, Access::vhost},
  });
  return routes;
}

}  // namespace warren::http
