// Index: the rows of one stream. New rows join the tail. A full tail becomes a page, and retention
// takes rows from the head, which the oldest page refills. Head and tail are always in memory and
// are stored in the stream's record; PageStore decides about the pages between them.
// Replicated state, owned by a queue::MessageLevels; pure.
// docs/internals/decisions/0046-the-log-engine.md.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "broker/base/codec.h"
#include "broker/stream_log/page_store.h"
#include "broker/stream_log/row_list.h"

namespace warren::stream_log {

struct RowChange {
  Ordinal offset;                  // at which a row begins
  std::optional<Row> replacement;  // has the same offsets; nothing removes the row
};

class Index {
 public:
  using Pages = std::vector<std::shared_ptr<Page>>;

  // `store` outlives the index. `pages` are those of its snapshot, in order. Returns false if they
  // do not fit what was decoded. REQUIRES: called once, before anything but decode().
  bool attach(QueueId stream, PageStore& store, Pages pages = {});

  const RowTotals& totals() const { return totals_; }
  bool empty() const { return totals_.rows == 0; }
  // REQUIRES, for these three: not empty.
  const Row& front() const { return head_.empty() ? tail_.front() : head_.front(); }
  const Row& back() const { return tail_.back(); }
  void pop_front();
  // REQUIRES: `row` begins at or after the end of back().
  void push_back(const Row& row);
  // The next snapshot deletes all pages. REQUIRES: the caller then destroys the index.
  void remove_pages() const;

  // --- These read the pages that they need, on this thread. They take an unreadable page for a
  // gap, as pop_front() does: see PageStore::load().

  // Calls visit(const Row&) for the rows that end after `from`, until it returns false.
  template <typename Visit>
  bool for_each(Ordinal from, Visit&& visit) const {
    return visit_rows(from, true, visit);
  }
  std::optional<Row> find(MessageId id) const;
  // The first row whose timestamp is not below that, apart from markers and aborted rows.
  std::optional<Row> find_time(std::uint64_t timestamp_ms) const;
  // Each page that changes gets a new key with that revision, and is joined with a neighbour if
  // both fit into one page. REQUIRES: the changes name existing rows, in order, and keep back().
  void replace(std::span<const RowChange> changes, EntryIndex revision);
  // Appends a part for each page.
  void encode_pages(std::vector<StatePart>& parts) const;

  // --- For a reader that must not wait for the disk.

  // Like for_each(), but it stops before a page that is not in memory.
  template <typename Visit>
  void for_each_in_memory(Ordinal from, Visit&& visit) const {
    visit_rows(from, false, visit);
  }
  // The key of the page that has the first row which ends after `from`, unless that row is in
  // memory. Read it on any thread with part_reader(), and pass it to add_page() with the same
  // offset. It then stays in memory at least until another page of the group is loaded.
  std::optional<std::string> missing_page(Ordinal from) const;
  const PartReader& part_reader() const { return store_->reader(); }
  // Returns false if the page is still missing.
  bool add_page(Ordinal from, std::string bytes) const;
  // An offset from which for_each() reaches the result of find_time() within one page.
  Ordinal search_start(std::uint64_t timestamp_ms) const;
  // The same for the first row that has arrived at that time or later.
  Ordinal arrival_search_start(Stamp time) const;

  // --- Snapshots.

  // Calls visit(const Row&) for the rows of the head and the tail.
  template <typename Visit>
  void for_each_unpaged(Visit&& visit) const {
    if (head_.for_each(Ordinal(), visit)) tail_.for_each(Ordinal(), visit);
  }
  const Pages& pages() const { return pages_; }
  void encode(ByteWriter& out) const;  // without the pages
  bool decode(ByteReader& in);         // returns false if malformed
  std::size_t memory_bytes() const;

 private:
  Pages::const_iterator page_after(Ordinal offset) const;
  void refill_head();
  // These two remove the changes that they have applied from the span.
  void change_rows(RowList& list, std::span<const RowChange>& changes);
  void replace_page(std::size_t at, std::span<const RowChange>& changes, EntryIndex revision);
  // Removes the page, and appends its rows to `rows`.
  void take_page(std::size_t at, RowList& rows);

  template <typename Visit>
  bool visit_rows(Ordinal from, bool loads, Visit& visit) const {
    if (!head_.for_each(from, visit)) return false;
    for (auto page = page_after(from); page != pages_.end(); ++page) {
      if (!loads && !(*page)->bytes) return false;
      const auto bytes = store_->load(*page);  // a copy, since `visit` may load other pages
      if (bytes && !for_each_encoded(rows_of(*bytes), from, visit)) return false;
    }
    return tail_.for_each(from, visit);
  }
  static std::string_view rows_of(const std::string& page);

  QueueId stream_;
  PageStore* store_ = nullptr;
  RowList head_;  // empty only if there are no pages
  Pages pages_;
  RowList tail_;  // empty only if the index is
  RowTotals totals_;
  std::uint64_t paged_rows_ = 0;
};

}  // namespace warren::stream_log
