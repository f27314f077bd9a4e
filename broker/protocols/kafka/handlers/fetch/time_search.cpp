#include "broker/protocols/kafka/handlers/fetch/time_search.h"

#include <utility>

namespace warren::kafka {

TimeSearch::TimeSearch(Ports ports, QueueId stream, Ordinal from, std::uint64_t timestamp_ms,
                       Done<Found> done)
    : ports_(std::move(ports)),
      stream_(stream),
      from_(from),
      timestamp_ms_(timestamp_ms),
      done_(std::move(done)) {
  read();
}

TimeSearch::~TimeSearch() {
  if (read_) ports_.log.cancel(read_);
}

void TimeSearch::read() {
  loader_.reset();
  read_ = ports_.log.read({.stream = stream_,
                           .from = from_,
                           .max_bytes = 0,
                           .waits = false,
                           .obeys_pause = false,
                           .from_time_ms = timestamp_ms_,
                           .isolation = service::Isolation::uncommitted},
                          [this](Result<service::LogPage> page) { on_page(std::move(page)); });
}

void TimeSearch::on_page(Result<service::LogPage> page) {
  read_ = {};
  if (!page) return finish(std::unexpected(page.error()));
  if (page->items.empty()) return finish(Found());
  const service::LogItem& item = page->items.front();
  if (item.parts.empty() || format_of(item.content.native) != NativeFormat::record_batch)
    return search_row({item.row, item.content, {}});
  const auto loaded = [this, item](Result<service::PartLoader::Parts> parts) {
    if (!parts) return finish(std::unexpected(parts.error()));
    if (!*parts) return read();
    search_row({item.row, item.content, **std::move(parts)});
  };
  loader_ = std::make_unique<service::PartLoader>(ports_.log, ports_.memory_waiters, ports_.memory,
                                                  page->group, item.parts, loaded);
}

// A row's timestamp is that of its latest record, which may lie below `from_`.
void TimeSearch::search_row(service::StoredRow row) {
  const auto searched = [this, end = row.row.end()](Result<Found> found) {
    if (!found || *found) return finish(std::move(found));
    from_ = end;
    read();
  };
  ports_.converter.find_time(std::move(row), from_, timestamp_ms_, guard_.guard(searched));
}

void TimeSearch::finish(Result<Found> found) {
  loader_.reset();
  std::exchange(done_, nullptr)(std::move(found));
}

void find_record_by_time(service::ReactorContext& node, QueueId stream, std::uint64_t timestamp_ms,
                         const Done<TimeSearch::Found>& done) {
  node.log().bounds(stream, [&node, stream, timestamp_ms, done](Result<service::LogBounds> bounds) {
    if (!bounds) return done(std::unexpected(std::move(bounds.error())));
    // The search's callback owns it, and is released when it has run.
    const auto search = std::make_shared<std::optional<TimeSearch>>();
    search->emplace(
        TimeSearch::Ports{node.log(), node.converter(), node.memory_waiters(), node.memory()},
        stream, bounds->first, timestamp_ms,
        [search, done, stable = bounds->stable()](Result<TimeSearch::Found> found) {
          if (found && *found && (*found)->offset >= stable) found->reset();
          done(std::move(found));
        });
  });
}

}  // namespace warren::kafka
