#include "broker/protocols/http/message_admin/queue_search.h"

#include <algorithm>
#include <array>
#include <boost/asio/as_tuple.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/this_coro.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <cstdint>
#include <span>
#include <utility>
#include <vector>

#include "broker/protocols/http/api_state.h"
#include "broker/protocols/http/awaitables.h"
#include "broker/protocols/http/message_admin/batch_records.h"
#include "broker/protocols/http/message_admin/body_search.h"
#include "broker/runtime/system_clock.h"

namespace warren::http {

namespace {

// A client sees progress this often. A large body is always searched to its end.
constexpr Milliseconds search_step_time{1000};
// A longer step has mostly waited, for example for an election.
constexpr Milliseconds max_counted_work{50};
constexpr std::size_t searched_records_per_step = 1024;

}  // namespace

QueueSearch::QueueSearch(Context& context, Plan plan)
    : context_(context),
      plan_(std::move(plan)),
      state_(context.state),
      deadline_(runtime::boot_now() + search_step_time),
      working_since_(runtime::boot_now()),
      next_(plan_.cursor.scan.from) {
  ++state_->searches;
}

QueueSearch::~QueueSearch() {
  --state_->searches;
}

bool QueueSearch::is_full() const {
  return rows_.size() == plan_.options.count || shown_bytes_ >= max_shown_bytes;
}

bool QueueSearch::is_late() const {
  return searched_ > 0 && runtime::boot_now() >= deadline_;
}

auto QueueSearch::run() -> Awaitable<Result<boost::json::object>> {
  const QueueLog& log = plan_.cursor.log;
  const auto scope = plan_.filter.state == queue::MessageState::delayed ? queue::ScanScope::delayed
                                                                        : queue::ScanScope::all;
  EntryIndex newest = plan_.cursor.scan.newest;
  std::uint64_t total = 0;
  do {
    const queue::ScanCursor cursor{newest, *next_};
    const auto page = co_await await_done<queue::ScanPage>([&](Done<queue::ScanPage> done) {
      context_.scan(log.group, log.queue, scope, cursor, std::move(done));
    });
    if (!page) co_return std::unexpected(page.error());
    newest = page->newest;
    total = page->total;
    if (const auto done = co_await search_page(*page); !done)
      co_return std::unexpected(done.error());
    if (next_) co_await rest();
  } while (next_ && !is_full() && runtime::boot_now() < deadline_ && !has_client_left());
  boost::json::object body{{"messages", std::move(rows_)},
                           {"searched", searched_},
                           {"incomplete", incomplete_},
                           {"total", total},
                           {"cursor", nullptr}};
  if (next_) body["cursor"] = to_text(SearchCursor{log, {newest, *next_}});
  co_return body;
}

auto QueueSearch::search_page(const queue::ScanPage& page) -> Awaitable<Result<void>> {
  incomplete_ += page.unreadable;
  const auto has_records = [](const queue::ScannedMessage& one) {
    return one.delivery.content.is_batch();
  };
  for (std::span left(page.messages); !left.empty();) {
    const auto singles =
        static_cast<std::size_t>(std::ranges::find_if(left, has_records) - left.begin());
    Result<bool> is_done;
    if (singles > 0)
      is_done = co_await search_messages(left.first(singles));
    else
      is_done = co_await search_batch(left.front());
    if (!is_done) co_return std::unexpected(is_done.error());
    if (!*is_done) co_return Result<void>();
    left = left.subspan(std::max<std::size_t>(singles, 1));
  }
  next_ = page.next;
  co_return Result<void>();
}

// The previous request may have ended within the batch.
auto QueueSearch::search_batch(const queue::ScannedMessage& batch) -> Awaitable<Result<bool>> {
  queue::ScanPosition position = batch.position;
  if (next_->section == position.section)
    position.ordinal = std::max(position.ordinal, next_->ordinal);
  next_ = position;
  if (is_full() || is_late() || has_client_left()) co_return false;
  const auto records =
      co_await BatchRecords::read(context_, plan_.cursor.log.group, batch.delivery);
  if (!records) co_return std::unexpected(records.error());
  if (records->damage()) incomplete_ += queue::records_in_page(batch.delivery);
  std::vector<queue::ScannedMessage> step;
  for (std::size_t at = records->index_from(position.ordinal); at < records->size(); step.clear()) {
    for (; at < records->size() && step.size() < searched_records_per_step; ++at) {
      position.ordinal = records->offset_at(at);
      step.push_back({position, batch.state, 0, records->at(at)});
    }
    const Result<bool> is_done = co_await search_messages(step);
    if (!is_done || !*is_done) co_return is_done;
    if (step.size() == searched_records_per_step) co_await rest();
  }
  co_return true;
}

auto QueueSearch::search_messages(std::span<const queue::ScannedMessage> left)
    -> Awaitable<Result<bool>> {
  while (!left.empty()) {
    const auto judge = [&] { return plan_.filter.judge(left); };
    std::vector<FilterVerdict> verdicts;
    if (plan_.filter.reads_contents())
      verdicts = co_await aside(context_, judge);
    else
      verdicts = judge();
    const bool must_end = is_late();
    for (const FilterVerdict verdict : verdicts) {
      if (is_full() || must_end) {
        next_ = left.front().position;
        co_return false;
      }
      if (verdict != FilterVerdict::no)
        if (auto done = co_await take(left.front(), verdict); !done)
          co_return std::unexpected(done.error());
      ++searched_;
      left = left.subspan(1);
      if (verdict == FilterVerdict::needs_parts) break;  // to look at the time again
    }
    if (!left.empty()) co_await rest();
  }
  co_return true;
}

auto QueueSearch::take(const queue::ScannedMessage& message, FilterVerdict verdict)
    -> Awaitable<Result<void>> {
  if (verdict == FilterVerdict::needs_parts) {
    const Result<FilterVerdict> searched = co_await search_parts(message.delivery);
    if (!searched) co_return std::unexpected(searched.error());
    verdict = *searched;
  }
  if (verdict == FilterVerdict::incomplete) ++incomplete_;
  if (verdict != FilterVerdict::yes) co_return Result<void>();
  const auto payload =
      co_await read_payload(context_, plan_.cursor.log.group, message.delivery, plan_.options);
  if (!payload) co_return std::unexpected(payload.error());
  if (*payload) {
    shown_bytes_ += shown_bytes_of(message.delivery, **payload);
    rows_.push_back(row_of(message, **payload));
  }
  co_return Result<void>();
}

// A message that is removed meanwhile does not match.
auto QueueSearch::search_parts(const queue::Delivery& message) -> Awaitable<Result<FilterVerdict>> {
  BodySearch search(plan_.filter.text, content_encoding_of(message.content));
  const auto add = [&](std::string_view piece, bool is_last) {
    return aside(context_, [&search, piece, is_last] {
      search.add(piece, is_last);
      return search.is_found();
    });
  };
  for (const queue::BodyPart& part : message.parts) {
    if (has_client_left()) co_return FilterVerdict::incomplete;
    if (part.size == 0) continue;
    const auto bytes = co_await read_part(context_, plan_.cursor.log.group, part.at);
    if (!bytes) co_return std::unexpected(bytes.error());
    if (!*bytes) co_return FilterVerdict::no;
    if (co_await add((*bytes)->view(), false)) co_return FilterVerdict::yes;
    co_await rest();
  }
  if (co_await add(message.content.body, true)) co_return FilterVerdict::yes;
  co_return search.is_complete() ? FilterVerdict::no : FilterVerdict::incomplete;
}

boost::json::object QueueSearch::row_of(const queue::ScannedMessage& message,
                                        const Payload& payload) const {
  constexpr std::array states{"ready", "unacknowledged", "delayed"};
  const queue::Delivery& delivery = message.delivery;
  const bool is_retry = message.state == queue::MessageState::delayed && delivery.offset;
  boost::json::object row = message_json(delivery, payload);
  row["id"] = to_text(MessageReference{plan_.cursor.log, delivery.held.message,
                                       delivery.offset ? Stamp() : message.position.due});
  if (plan_.is_stream && delivery.offset)
    row["offset"] = delivery.offset->value;
  else
    row["state"] = states.at(std::to_underlying(message.state));
  if (message.state == queue::MessageState::delayed) {
    // Date libraries cannot represent the longest delays.
    constexpr std::uint64_t end_of_year_9999_ms = 253'402'300'799'000;
    row["due"] = std::min(message.due_wall_ms, end_of_year_9999_ms);
    row["delayed_by"] = is_retry ? "retry" : "publisher";
  }
  return row;
}

// All searches of this node together work at most half of the time.
auto QueueSearch::rest() -> Awaitable<void> {
  const BootTime worked =
      std::min<BootTime>(runtime::boot_now() - working_since_, max_counted_work);
  const auto factor = static_cast<std::int64_t>(2 * state_->searches - 1);
  boost::asio::steady_timer timer(co_await boost::asio::this_coro::executor);
  timer.expires_after(std::min<BootTime>(worked * factor, search_step_time));
  co_await timer.async_wait(boost::asio::as_tuple(boost::asio::use_awaitable));
  working_since_ = runtime::boot_now();
}

}  // namespace warren::http
