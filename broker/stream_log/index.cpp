#include "broker/stream_log/index.h"

#include <algorithm>
#include <utility>

#include "broker/base/check.h"

namespace warren::stream_log {

bool Index::attach(QueueId stream, PageStore& store, Pages pages) {
  stream_ = stream;
  store_ = &store;
  pages_ = std::move(pages);
  if (head_.empty()) return pages_.empty() && paged_rows_ == 0;
  Ordinal end = head_.back().end();
  std::uint64_t rows = 0;
  for (const std::shared_ptr<Page>& page : pages_) {
    if (page->summary.first < end) return false;
    end = page->summary.end;
    rows += page->summary.totals.rows;
    totals_ += page->summary.totals;
  }
  return rows == paged_rows_ && !tail_.empty() && end <= tail_.front().offset;
}

void Index::push_back(const Row& row) {
  if (tail_.size() >= store_->page_rows()) {
    if (head_.empty()) {
      head_ = std::move(tail_);
    } else {
      pages_.push_back(store_->create(stream_, tail_));
      paged_rows_ += tail_.size();
    }
    tail_ = RowList();
  }
  tail_.push_back(row);
  totals_ += RowTotals::of(row);
}

void Index::pop_front() {
  totals_ -= RowTotals::of(front());
  (head_.empty() ? tail_ : head_).pop_front();
  refill_head();
}

void Index::refill_head() {
  while (head_.empty() && !pages_.empty())
    take_page(0, head_);
}

void Index::take_page(std::size_t at, RowList& rows) {
  const std::shared_ptr<Page>& page = pages_[at];
  if (const auto bytes = store_->load(page))
    CHECK(rows.decode(rows_of(*bytes)), "stream {}: the page at offset {} is malformed", stream_,
          page->summary.first);
  else
    totals_ -= page->summary.totals;
  paged_rows_ -= page->summary.totals.rows;
  store_->remove(*page);
  pages_.erase(pages_.begin() + static_cast<std::ptrdiff_t>(at));
}

void Index::replace(std::span<const RowChange> changes, EntryIndex revision) {
  if (!changes.empty() && !head_.empty() && changes.front().offset < head_.back().end())
    change_rows(head_, changes);
  while (!changes.empty()) {
    const auto page = page_after(changes.front().offset);
    if (page == pages_.end()) break;
    replace_page(static_cast<std::size_t>(page - pages_.begin()), changes, revision);
  }
  if (!changes.empty()) change_rows(tail_, changes);
  CHECK(changes.empty() && !tail_.empty(), "stream {}: a change does not fit its index", stream_);
  refill_head();
}

// An abort usually changes only the last few rows, so the blocks before them are not packed again.
void Index::change_rows(RowList& list, std::span<const RowChange>& changes) {
  const RowList rows = list.split_off(changes.front().offset);
  rows.for_each(Ordinal(), [&](const Row& row) {
    if (changes.empty() || changes.front().offset != row.offset) {
      list.push_back(row);
      return true;
    }
    totals_ -= RowTotals::of(row);
    if (const std::optional<Row>& replacement = changes.front().replacement) {
      totals_ += RowTotals::of(*replacement);
      list.push_back(*replacement);
    }
    changes = changes.subspan(1);
    return true;
  });
  CHECK(changes.empty() || changes.front().offset >= rows.back().end(),
        "stream {} has no row at offset {}", stream_, changes.front().offset);
}

// Joining keeps the pages at least half full on average, which bounds the memory of the summaries
// and the number of pages that one command changes.
void Index::replace_page(std::size_t at, std::span<const RowChange>& changes, EntryIndex revision) {
  RowList rows;
  const Ordinal end = pages_[at]->summary.end;
  take_page(at, rows);
  if (rows.empty()) {  // the page is unreadable
    changes = {std::ranges::lower_bound(changes, end, {}, &RowChange::offset), changes.end()};
    return;
  }
  change_rows(rows, changes);
  if (rows.empty()) return;
  const auto fits = [&](std::size_t neighbour) {
    return pages_[neighbour]->summary.totals.rows + rows.size() <= store_->page_rows() &&
           store_->load(pages_[neighbour]) != nullptr;
  };
  if (at > 0 && fits(at - 1)) {
    RowList joined;
    take_page(--at, joined);
    rows.for_each(Ordinal(), [&joined](const Row& row) {
      joined.push_back(row);
      return true;
    });
    rows = std::move(joined);
  }
  if (at < pages_.size() && fits(at)) take_page(at, rows);
  paged_rows_ += rows.size();
  pages_.insert(pages_.begin() + static_cast<std::ptrdiff_t>(at),
                store_->create(stream_, rows, revision));
}

void Index::remove_pages() const {
  for (const std::shared_ptr<Page>& page : pages_)
    store_->remove(*page);
}

std::string_view Index::rows_of(const std::string& page) {
  const auto view = PageView::decode(page);
  CHECK(view, "a page of {} bytes is malformed", page.size());
  return view->rows;
}

Index::Pages::const_iterator Index::page_after(Ordinal offset) const {
  return std::ranges::upper_bound(pages_, offset, {},
                                  [](const auto& page) { return page->summary.end; });
}

// Ids do not rise with the offsets, because of delayed messages and cleaned batches.
std::optional<Row> Index::find(MessageId id) const {
  std::optional<Row> found;
  auto search = [&](const Row& row) {
    if (row.id == id) found = row;
    return !found;
  };
  for_each_unpaged(search);
  for (auto page = pages_.begin(); !found && page != pages_.end(); ++page)
    if ((*page)->summary.may_refer_to(id.entry) && store_->load(*page))
      for_each_encoded(rows_of(*(*page)->bytes), Ordinal(), search);
  return found;
}

Ordinal Index::search_start(std::uint64_t timestamp_ms) const {
  const auto is_earlier = [&](const Row& row) {
    return row.timestamp_ms < timestamp_ms || row.kind != RowKind::records;
  };
  if (head_.empty() || !head_.for_each(Ordinal(), is_earlier)) return Ordinal();
  for (const std::shared_ptr<Page>& page : pages_)
    if (page->summary.highest_timestamp_ms >= timestamp_ms) return page->summary.first;
  return tail_.front().offset;
}

Ordinal Index::arrival_search_start(Stamp time) const {
  if (head_.empty() || head_.back().arrived >= time) return Ordinal();
  for (const std::shared_ptr<Page>& page : pages_)
    if (page->summary.last_arrived >= time) return page->summary.first;
  return tail_.front().offset;
}

std::optional<Row> Index::find_time(std::uint64_t timestamp_ms) const {
  std::optional<Row> found;
  for_each(search_start(timestamp_ms), [&](const Row& row) {
    if (row.timestamp_ms >= timestamp_ms && row.kind == RowKind::records) found = row;
    return !found;
  });
  return found;
}

std::optional<std::string> Index::missing_page(Ordinal from) const {
  if (pages_.empty() || from < head_.back().end()) return std::nullopt;
  const auto page = page_after(from);
  if (page == pages_.end() || (*page)->bytes) return std::nullopt;
  return (*page)->summary.key();
}

bool Index::add_page(Ordinal from, std::string bytes) const {
  return !missing_page(from) || store_->keep(*page_after(from), std::move(bytes));
}

// A page that cannot be read is left out, so it stays in the snapshot as it is.
void Index::encode_pages(std::vector<StatePart>& parts) const {
  for (const std::shared_ptr<Page>& page : pages_)
    if (page->bytes || store_->keep(page, part_reader()(page->summary.key()).value_or("")))
      parts.push_back({page->summary.key(), *page->bytes});
}

void Index::encode(ByteWriter& out) const {
  out.string(head_.encode());
  out.varint(paged_rows_);
  out.string(tail_.encode());
}

bool Index::decode(ByteReader& in) {
  if (!head_.decode(in.string())) return false;
  paged_rows_ = in.varint();
  if (!tail_.decode(in.string())) return false;
  for_each_unpaged([this](const Row& row) {
    totals_ += RowTotals::of(row);
    return true;
  });
  return in.ok();
}

std::size_t Index::memory_bytes() const {
  constexpr std::size_t page_overhead = sizeof(Page) + (2 * sizeof(std::shared_ptr<Page>));
  std::size_t total = sizeof(Index) + head_.memory_bytes() + tail_.memory_bytes();
  for (const std::shared_ptr<Page>& page : pages_)
    total += page_overhead + (page->bytes ? page->bytes->size() : 0);
  return total;
}

}  // namespace warren::stream_log
