#include "broker/service/log/epoch_starts.h"

#include <algorithm>
#include <cstddef>
#include <memory>
#include <utility>

#include "broker/base/native_format.h"
#include "broker/runtime/log.h"

namespace warren::service {

namespace {

constexpr std::size_t parallel_epoch_searches = 64;
constexpr Milliseconds epoch_retry_interval{1000}, epoch_lease_interval{50};

// Only other protocols can have written since, so a topic of Kafka's clients needs no clock.
bool follows_truncation(const LogItem& item, Stamp time) {
  return format_of(item.content.native) != NativeFormat::record_batch &&
         item.row.timestamp_ms >= time.value;
}

// A binary search for the first new offset, which lies from `low` to `high`.
void search_epoch_start(Log& log, catalog::Truncation truncation, Ordinal low, Ordinal high,
                        Ordinal probe, const Done<Ordinal>& done) {
  if (low >= high) return done(low);
  const auto on_page = [=, &log](const Result<LogPage>& page) mutable {
    if (!page) return done(std::unexpected(page.error()));
    if (page->items.empty())
      low = high;
    else if (const LogItem& item = page->items.front(); follows_truncation(item, truncation.time))
      high = probe;
    else
      low = std::min(item.row.end(), high);
    search_epoch_start(log, truncation, low, high, low.next((high.value - low.value) / 2), done);
  };
  log.read({.stream = truncation.stream,
            .from = probe,
            .max_bytes = 0,
            .waits = false,
            .obeys_pause = false},
           on_page);
}

// Usually the last row is old, and one read is enough.
void find_epoch_start(Log& log, catalog::Truncation truncation, const Done<Ordinal>& done) {
  log.bounds(truncation.stream, [=, &log](const Result<LogBounds>& bounds) {
    if (!bounds) return done(std::unexpected(bounds.error()));
    search_epoch_start(log, truncation, bounds->first, bounds->end,
                       std::max(bounds->first, bounds->last_row), done);
  });
}

class EpochRounds : public std::enable_shared_from_this<EpochRounds> {
 public:
  EpochRounds(Log& log, Definitions& definitions, std::vector<TruncatedStream> streams,
              Done<void> done)
      : log_(log),
        definitions_(definitions),
        streams_(std::move(streams)),
        done_(std::move(done)) {}

  void begin_round() {
    if (next_ == streams_.size()) return done_(result_);
    for (; next_ < streams_.size() && searches_ < parallel_epoch_searches; ++next_, ++searches_)
      find_epoch_start(log_, streams_[next_].truncation,
                       [self = shared_from_this(), index = next_](const Result<Ordinal>& start) {
                         self->on_found(self->streams_[index], start);
                       });
  }

 private:
  void on_found(const TruncatedStream& stream, const Result<Ordinal>& start) {
    if (start)
      command_.streams.push_back({stream.truncation.stream, *start, stream.saved});
    else if (start.error().code != ReplyCode::not_found)
      result_ = std::unexpected(start.error());
    if (--searches_ > 0) return;
    if (command_.streams.empty()) return begin_round();
    definitions_.define(std::exchange(command_, {}),
                        [self = shared_from_this()](const Result<catalog::Outcome>& outcome) {
                          if (!outcome || outcome->error)
                            self->result_ =
                                std::unexpected(outcome ? *outcome->error : outcome.error());
                          self->begin_round();
                        });
  }

  Log& log_;
  Definitions& definitions_;
  const std::vector<TruncatedStream> streams_;
  const Done<void> done_;
  std::size_t next_ = 0, searches_ = 0;
  catalog::StartEpochs command_;
  Result<void> result_;
};

}  // namespace

void start_epochs(Log& log, Definitions& definitions, std::vector<TruncatedStream> streams,
                  Done<void> done) {
  std::make_shared<EpochRounds>(log, definitions, std::move(streams), std::move(done))
      ->begin_round();
}

void RecoveryEpochs::on_catalog(const catalog::Snapshot& catalog) {
  if (is_stopped_ || catalog.topics().epochs.truncations.empty() || std::exchange(is_active_, true))
    return;
  timer_.start(Milliseconds(0), [this] { run(); });
}

void RecoveryEpochs::stop() {
  is_stopped_ = true;
  timer_.cancel();
}

void RecoveryEpochs::run() {
  if (!definitions_.may_route()) return timer_.start(epoch_lease_interval, [this] { run(); });
  std::vector<TruncatedStream> streams;
  definitions_.catalog()->topics().epochs.truncations.for_each(
      [&](const catalog::Truncation& one) { streams.push_back({one}); });
  is_active_ = !streams.empty();
  if (!is_active_) return;
  start_epochs(log_, definitions_, std::move(streams), [this](const Result<void>& done) {
    if (is_stopped_) return;
    if (!done)
      runtime::log_warning("Kafka's clients cannot use a recovered stream yet: {}",
                           done.error().text);
    timer_.start(epoch_retry_interval, [this] { run(); });
  });
}

}  // namespace warren::service
