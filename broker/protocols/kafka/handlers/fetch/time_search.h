// TimeSearch: finds a stream's first record from an offset on whose timestamp is not below a time.
// The timestamps may be in any order. It ignores markers and aborted records, but not those of open
// transactions. Destroying it cancels it. Lives on one reactor.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <vector>

#include "broker/service/callback_guard.h"
#include "broker/service/log/converter.h"
#include "broker/service/log/large_rows/part_loader.h"
#include "broker/service/log/log.h"
#include "broker/service/reactor_context.h"

namespace warren::kafka {

class TimeSearch {
 public:
  struct Ports {
    service::Log& log;
    service::Converter& converter;
    service::MemoryWaiters& memory_waiters;
    std::shared_ptr<service::MemoryBudget> memory;
  };
  using Found = std::optional<service::TimedOffset>;

  // `done` may destroy the search. Errors: those of service::Log, and 541 for a damaged batch.
  TimeSearch(Ports ports, QueueId stream, Ordinal from, std::uint64_t timestamp_ms,
             Done<Found> done);
  ~TimeSearch();
  TimeSearch(const TimeSearch&) = delete;
  TimeSearch& operator=(const TimeSearch&) = delete;

 private:
  void read();
  void on_page(Result<service::LogPage> page);
  void search_row(service::StoredRow row);
  void finish(Result<Found> found);

  const Ports ports_;
  const QueueId stream_;
  Ordinal from_;
  const std::uint64_t timestamp_ms_;
  Done<Found> done_;
  service::LogReadId read_;
  std::unique_ptr<service::PartLoader> loader_;
  service::CallbackGuard guard_;
};

// Searches from the stream's first offset to its stable one, and cannot be cancelled. Call it on
// the node's reactor.
void find_record_by_time(service::ReactorContext& node, QueueId stream, std::uint64_t timestamp_ms,
                         const Done<TimeSearch::Found>& done);

}  // namespace warren::kafka
