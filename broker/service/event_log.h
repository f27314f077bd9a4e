// EventLog: what has happened on this node in the last seconds, for operators who watch. It notes
// nothing while nobody reads. One for all brokers of a node; any thread.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include "broker/catalog/snapshot.h"

namespace warren::service {

// In the words of RabbitMQ's internal events. The views are of literals.
struct Event {
  using Value = std::variant<std::string, std::uint64_t, bool>;

  std::string_view name;  // "connection.created"
  std::vector<std::pair<std::string_view, Value>> fields;
};

class EventLog {
 public:
  using Catalog = std::shared_ptr<const catalog::Snapshot>;
  // The reader finds out what has changed, and so no reactor does.
  struct CatalogStep {
    Catalog before, after;
  };
  struct Entry {
    std::uint64_t wall_ms = 0;
    std::variant<Event, CatalogStep> what;
  };
  struct Batch {
    std::vector<Entry> entries;
    std::uint64_t next = 0;  // where the next read goes on
    bool has_gap = false;    // entries in front of these are gone
  };

  // An entry is kept so long, and so long after the last read the log ends.
  static constexpr std::uint64_t keep_ms = 10'000;
  static constexpr std::size_t most_entries = 10'000;  // fewer where they keep many policies alive

  // False: it is not worth making an event.
  bool is_read() const { return is_read_.load(std::memory_order_relaxed); }
  void add(Event event, std::uint64_t wall_ms);
  // Every reactor tells of each catalog, and the first counts.
  void on_catalog(const Catalog& catalog, std::uint64_t wall_ms);
  // Without `from`: from now on. `catalog` is the reader's.
  Batch read(std::optional<std::uint64_t> from, const Catalog& catalog, std::uint64_t wall_ms);
  // Now and then: ends the log if its readers have gone.
  void tend(std::uint64_t wall_ms);

 private:
  void push(Entry entry);
  bool goes_on(std::uint64_t wall_ms);

  std::atomic<bool> is_read_{false};
  std::mutex mutex_;
  std::uint64_t read_at_ms_ = 0;
  std::uint64_t first_ = 0;  // the number of the first entry
  std::deque<Entry> entries_;
  std::size_t weight_ = 0;  // of all entries
  Catalog catalog_;         // the newest that was told of
};

}  // namespace warren::service
