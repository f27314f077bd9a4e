#include "broker/protocols/http/messaging/browse_messages.h"

#include <fmt/format.h>

#include <algorithm>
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
#include "broker/protocols/http/message_admin/batch_records.h"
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

// One request's share of a listing.
class MessageListing {
 public:
  MessageListing(Context& context, const QueueLocation& location, const Search& search)
      : context_(context),
        location_(location),
        search_(search),
        log_(log_of(*context.catalog(), location)),
        next_(ordinal_of(search.from)) {}

  awaitable<Response> run() {
    std::optional<Ordinal> last;  // the last offset of a non-empty stream
    while (next_ && !is_full() && !is_late()) {
      const Page page = co_await read_page(context_, location_, *next_);
      if (!page) co_return refusal(page.error());
      if (location_.stream && page->end) last = page->end.previous();
      if (const Result<void> added = co_await add_page(*page); !added)
        co_return refusal(added.error());
    }
    json::object answer{{"messages", std::move(rows_)},
                        {"next", next_ ? json::value(position_of(*next_)) : nullptr}};
    if (last) answer["last_offset"] = last->value;
    co_return Response{200, std::move(answer)};
  }

 private:
  bool is_full() const {
    return rows_.size() == search_.options.count || shown_bytes_ >= max_shown_bytes;
  }
  bool is_late() const { return read_bytes_ >= max_read_bytes || runtime::boot_now() >= deadline_; }

  // These advance `next_`. A page of compressed batches can have more than a request may read.
  awaitable<Result<void>> add_page(const queue::BrowsedPage& page) {
    for (const queue::Delivery& message : page.messages) {
      next_ = std::max(*next_, *message.offset);
      if (is_full() || (message.content.is_batch() && read_bytes_ > 0 && is_late()))
        co_return Result<void>();
      Result<void> added;
      if (message.content.is_batch())
        added = co_await add_batch(message);
      else if (wants(message))
        added = co_await add(message);
      if (!added || is_within_batch_) co_return added;
    }
    next_ = page.next < page.end ? std::optional(page.next) : std::nullopt;
    co_return Result<void>();
  }

  awaitable<Result<void>> add_batch(const queue::Delivery& batch) {
    const auto records = co_await BatchRecords::read(context_, location_.group, batch);
    if (!records) co_return std::unexpected(records.error());
    if (records->damage()) co_return std::unexpected(*records->damage());
    std::size_t at = records->index_from(*next_);
    for (; at < records->size() && !is_full(); ++at)
      if (const queue::Delivery record = records->at(at); wants(record))
        if (Result<void> added = co_await add(record); !added) co_return added;
    is_within_batch_ = at < records->size();
    if (is_within_batch_) next_ = records->offset_at(at);
    co_return Result<void>();
  }

  bool wants(const queue::Delivery& message) {
    read_bytes_ += message.content.size();
    return is_wanted(search_, message.content);
  }

  awaitable<Result<void>> add(const queue::Delivery& message) {
    const auto payload = co_await read_payload(context_, location_.group, message, search_.options);
    if (!payload) co_return std::unexpected(payload.error());
    if (*payload) {
      shown_bytes_ += shown_bytes_of(message, **payload);
      rows_.push_back(row_of(location_, log_, message, **payload));
    }
    co_return Result<void>();
  }

  Context& context_;
  const QueueLocation& location_;
  const Search& search_;
  const QueueLog log_;
  const BootTime deadline_ = runtime::boot_now() + max_search_time;
  std::optional<Ordinal> next_;
  bool is_within_batch_ = false;
  json::array rows_;
  std::size_t read_bytes_ = 0, shown_bytes_ = 0;
};

awaitable<Response> get_messages(Context& context, Request request) {
  const auto location = co_await readable_queue(context, request);
  if (!location) co_return location.error();
  const auto search = search_of(request);
  if (!search) co_return search.error();
  MessageListing listing(context, *location, *search);
  co_return co_await listing.run();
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
      {"GET", "queues/:vhost/:queue/messages", get_messages, Access::vhost, Quorum::needed_to_read},
      {"GET", "warren/queues/:vhost/:queue/messages", browse_any_queue, Access::administrator,
       Quorum::needed_to_read},
  });
  return routes;
}

}  // namespace warren::http
