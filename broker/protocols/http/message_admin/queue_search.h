// QueueSearch: one request's share of a search. It reads pages of the queue until it has enough
// matches or its time is over, and returns a cursor for the next request. Owned by the request's
// coroutine; the server's reactor.
// docs/internals/decisions/0044-searching-and-changing-messages.md.
#pragma once

#include <boost/asio/awaitable.hpp>
#include <boost/json/array.hpp>
#include <boost/json/object.hpp>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <span>

#include "broker/base/clock.h"
#include "broker/protocols/http/context.h"
#include "broker/protocols/http/message_admin/message_filter.h"
#include "broker/protocols/http/message_admin/message_reference.h"
#include "broker/protocols/http/messaging/browse_messages.h"

namespace warren::http {

class QueueSearch {
 public:
  struct Plan {
    SearchCursor cursor;
    bool is_stream = false;
    MessageFilter filter;
    PageOptions options;
    std::function<bool()> client_has_left;  // may be null
  };

  QueueSearch(Context& context, Plan plan);
  QueueSearch(const QueueSearch&) = delete;
  QueueSearch& operator=(const QueueSearch&) = delete;
  ~QueueSearch();

  // Returns the body of the response. Errors: 404, and 541 if the queue has no leader.
  boost::asio::awaitable<Result<boost::json::object>> run();

 private:
  template <typename T>
  using Awaitable = boost::asio::awaitable<T>;

  bool is_full() const;
  bool has_client_left() const { return plan_.client_has_left && plan_.client_has_left(); }
  bool is_late() const;
  // These advance `next_`. The last two return false if the request must end before their input.
  Awaitable<Result<void>> search_page(const queue::ScanPage& page);
  Awaitable<Result<bool>> search_batch(const queue::ScannedMessage& batch);
  Awaitable<Result<bool>> search_messages(std::span<const queue::ScannedMessage> left);
  Awaitable<Result<void>> take(const queue::ScannedMessage& message, FilterVerdict verdict);
  Awaitable<Result<FilterVerdict>> search_parts(const queue::Delivery& message);
  boost::json::object row_of(const queue::ScannedMessage& message, const Payload& payload) const;
  Awaitable<void> rest();

  Context& context_;
  const Plan plan_;
  const std::shared_ptr<ApiState> state_;
  const BootTime deadline_;
  BootTime working_since_;
  std::optional<queue::ScanPosition> next_;
  boost::json::array rows_;
  std::size_t shown_bytes_ = 0;
  std::uint64_t searched_ = 0, incomplete_ = 0;
};

}  // namespace warren::http
