#include "broker/protocols/http/messaging/queue_listing.h"

#include <cstddef>
#include <memory>
#include <numeric>
#include <optional>
#include <span>
#include <utility>
#include <vector>

#include "broker/protocols/http/awaitables.h"
#include "broker/protocols/http/background_listing.h"
#include "broker/protocols/http/server/body_stream.h"
#include "broker/protocols/http/server/row_memory.h"

namespace warren::http {

namespace {

using boost::asio::awaitable;
using Batch = std::vector<inspect::Queue>;
using Order = std::vector<std::size_t>;  // positions in the selection

// Fetches the next batch of rows, starting at order[first].
awaitable<Batch> fetch(const QueueListing& listing, const Order& order, std::size_t first) {
  if (first == order.size()) co_return Batch();
  Batch batch = co_await await_value<Batch>(
      [&](auto done) { listing.queues.fetch(std::span(order).subspan(first), std::move(done)); });
  if (listing.complete) co_await listing.complete(batch);
  co_return batch;
}

class QueueStream final : public BodyStream {
 public:
  QueueStream(QueueListing listing, Order order, Batch first, RowCounts counts)
      : listing_(std::move(listing)),
        order_(std::move(order)),
        writer_(listing_.query, order_.size(), counts),
        batch_(std::move(first)) {}

  awaitable<std::optional<Piece>> next(inspect::Inspector& inspector) override {
    if (batch_.empty()) batch_ = co_await fetch(listing_, order_, writer_.written());
    co_return co_await aside(inspector, [this] { return write_piece(); });
  }
  // The selection has a pointer for each queue.
  std::size_t held_bytes() const override {
    return heap_bytes(batch_) + heap_bytes(order_) + listing_.queues.count * sizeof(void*);
  }

 private:
  Piece write_piece() {
    Piece piece;
    while (next_row_ < batch_.size() && piece.text.size() < piece_bytes)
      writer_.append(piece.text, listing_.json_of(batch_[next_row_++]));
    if (next_row_ == batch_.size()) {
      batch_ = Batch();
      next_row_ = 0;
    }
    piece.last = writer_.is_complete();
    return piece;
  }

  const QueueListing listing_;
  const Order order_;
  ListingWriter writer_;
  Batch batch_;
  std::size_t next_row_ = 0;  // in the batch
};

// Sorts `order`, cuts it to the query's page and returns that page's first rows. `batch` holds the
// first rows of the unsorted order.
awaitable<Batch> sort_page(inspect::Inspector& inspector, const QueueListing& listing, Order& order,
                           Batch batch) {
  const bool has_all = batch.size() == order.size();
  std::vector<SortKey> keys;
  keys.reserve(order.size());
  for (;;) {
    const bool is_sorted = co_await aside(inspector, [&] {
      for (const inspect::Queue& queue : batch)
        keys.push_back(sort_key(listing.query, listing.json_of(queue)));
      if (keys.size() < order.size()) return false;
      sort_and_cut(order, listing.query, keys);
      return true;
    });
    if (is_sorted) break;
    batch = co_await fetch(listing, order, keys.size());
  }
  if (!has_all) co_return co_await fetch(listing, order, 0);
  Batch page;
  for (const std::size_t position : order)
    page.push_back(std::move(batch[position]));
  co_return page;
}

}  // namespace

awaitable<Response> queue_listing_response(inspect::Inspector& inspector, QueueListing listing) {
  const RowCounts counts{listing.queues.seen, listing.queues.matching};
  Order order(listing.queues.count);
  std::iota(order.begin(), order.end(), std::size_t{0});
  Batch batch = co_await fetch(listing, order, 0);
  if (!listing.is_page) batch = co_await sort_page(inspector, listing, order, std::move(batch));
  if (batch.size() < order.size())
    co_return Response{.rest = std::make_shared<QueueStream>(std::move(listing), std::move(order),
                                                             std::move(batch), counts)};
  co_return co_await aside(inspector, [&] {
    return page_response(listing.query, own_rows(std::move(batch), listing.json_of), counts);
  });
}

}  // namespace warren::http
