// Reads the messages of a queue or stream, by key or page by page, without consuming them. Includes
// unacknowledged messages. A Warren extension. The server's reactor.
#pragma once

#include <boost/asio/awaitable.hpp>
#include <cstddef>
#include <cstdint>
#include <expected>
#include <optional>

#include "broker/protocols/http/context.h"
#include "broker/protocols/http/messaging/message_json.h"
#include "broker/protocols/http/visibility.h"

namespace warren::http {

// A position is an ordinal as the API shows it. An ordinal has its priority level in the top byte.
// JSON parsers are exact only below 2^53, so a position has the level above bit 45 instead.
constexpr unsigned position_shift = 45;
constexpr std::uint64_t position_end = std::uint64_t{256} << position_shift;
std::uint64_t position_of(Ordinal ordinal);
Ordinal ordinal_of(std::uint64_t position);

boost::asio::awaitable<Result<queue::BrowsedPage>> read_page(Context& context,
                                                             QueueLocation location, Ordinal from);
// Empty if the part's message has been removed.
boost::asio::awaitable<Result<std::optional<Bytes>>> read_part(Context& context, GroupId group,
                                                               MessageId part);

// How many messages a response has, and how much of each body.
struct PageOptions {
  std::uint64_t count = 10, truncate = 50'000;
  bool as_text = true;
};
// Error: 400.
std::expected<PageOptions, Response> page_options_of(const Request& request);

// Reads the start of the body. Empty if the message was removed in the meantime.
boost::asio::awaitable<Result<std::optional<Payload>>> read_payload(Context& context, GroupId group,
                                                                    queue::Delivery message,
                                                                    PageOptions options);

// A response takes no further message once the shown_bytes_of() its messages reach this.
constexpr std::size_t max_shown_bytes = 4u << 20;
std::size_t shown_bytes_of(const queue::Delivery& message, const Payload& payload);

}  // namespace warren::http
