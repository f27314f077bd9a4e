// GET and PUT /api/queues/vhost/name/offsets: where the next consumer of a tag begins to read a
// stream, and where it is to begin from now on. Warren's own.
#include <algorithm>
#include <boost/json/array.hpp>
#include <boost/json/object.hpp>
#include <boost/system/error_code.hpp>
#include <limits>
#include <memory>
#include <optional>
#include <string_view>
#include <utility>

#include "broker/catalog/arguments.h"
#include "broker/protocols/http/collect.h"
#include "broker/protocols/http/listing.h"
#include "broker/protocols/http/readable_queue.h"
#include "broker/protocols/http/resources.h"
#include "broker/runtime/system_clock.h"

namespace warren::http {

namespace {

namespace json = boost::json;
using queue::StreamPoint;
using queue::StreamReading;
using Answer = Result<queue::ReaderOffsets>;

constexpr std::size_t longest_tag = 255;  // octets: a short string of AMQP

boost::asio::awaitable<Answer> ask(Definitions& definitions, GroupId group, QueueId queue,
                                   std::optional<queue::OffsetReset> reset) {
  return await_value<Answer>([&definitions, group, queue, reset = std::move(reset)](auto done) {
    // Shared: the callback is asked for as one that can be copied.
    auto once = std::make_shared<decltype(done)>(std::move(done));
    definitions.offsets(group, queue, reset, [once](Answer answer) { (*once)(std::move(answer)); });
  });
}

json::object row_of(const queue::ReaderOffset& reader) {
  return {{"consumer", reader.consumer}, {"offset", reader.next.value}};
}

std::optional<std::uint64_t> number_of(const json::value& value) {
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

// As x-stream-offset has them. Nothing: it is none.
std::optional<StreamReading> point_of(const json::value& value) {
  if (const auto* name = value.if_string()) return point_named({name->data(), name->size()});
  if (const auto offset = number_of(value))
    return StreamReading{.from = StreamPoint::offset, .at = *offset, .filters = {}};
  const json::object* members = value.if_object();
  const json::value* moment = members == nullptr ? nullptr : members->if_contains("timestamp");
  const auto seconds = moment == nullptr ? std::nullopt : number_of(*moment);
  if (!seconds) return std::nullopt;
  const std::uint64_t latest = std::numeric_limits<std::uint64_t>::max() / 1000;
  return StreamReading{
      .from = StreamPoint::time, .at = std::min(*seconds, latest) * 1000, .filters = {}};
}

}  // namespace

boost::asio::awaitable<Response> get_offsets(Definitions& definitions, Request request) {
  const auto catalog = definitions.catalog();
  const catalog::QueueInfo* found =
      catalog ? catalog->queue(request.at("vhost"), request.at("queue")) : nullptr;
  if (found == nullptr) co_return not_found();
  const Answer answer = co_await ask(definitions, found->group, found->id, std::nullopt);
  if (!answer) co_return refusal(answer.error());
  json::array rows;
  for (const queue::ReaderOffset& reader : *answer)
    rows.push_back(row_of(reader));
  co_return list_response(request, std::move(rows));
}

// Answered with the row as it is from now on.
boost::asio::awaitable<Response> put_offset(Definitions& definitions, Request request) {
  const auto place = readable_queue(definitions, request);
  if (!place) co_return place.error();
  const auto members = members_of(request);
  if (!members) co_return members.error();
  const json::value* given = members->if_contains("offset");
  const auto to = given == nullptr ? std::nullopt : point_of(*given);
  if (!to)
    co_return bad_request(
        "offset must be first, last, next, a number, an age such as \"1h\", or "
        "{\"timestamp\": seconds}");
  queue::OffsetReset reset{text_of(*members, "consumer"), *to};
  if (reset.consumer.size() > longest_tag)
    co_return bad_request("a consumer's tag has at most 255 octets");
  const Answer answer = co_await ask(definitions, place->group, place->queue, std::move(reset));
  if (!answer) co_return refusal(answer.error());
  co_return Response{200, row_of(answer->front())};
}

}  // namespace warren::http
