// EventLog: this node's events of the last few seconds, for operators who watch them. It records
// nothing while nobody reads. It also passes events on to the event exchange. Shared by all
// reactors of a node; any thread.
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

#include "broker/amqp_codec/types.h"
#include "broker/catalog/snapshot.h"
#include "broker/service/audit/actor.h"

namespace warren::service {

// Names follow RabbitMQ's internal events. The views point to literals.
struct Event {
  using Value = std::variant<std::string, std::uint64_t, bool, amqp::FieldTable>;

  std::string_view name;  // "connection.created"
  std::vector<std::pair<std::string_view, Value>> fields;
};

// Receives each event as it happens, on any thread.
class EventSubscriber {
 public:
  virtual ~EventSubscriber() = default;
  virtual bool is_enabled() const = 0;
  virtual void on_event(const Event& event, std::uint64_t wall_ms) = 0;
  // While the result is held, the events of a command with that action_of() name `actor`.
  virtual std::shared_ptr<const void> attribute(const std::string& action, const Actor& actor) = 0;
};

class EventLog {
 public:
  using Catalog = std::shared_ptr<const catalog::Snapshot>;
  // The reader computes the difference, so that no reactor has to.
  struct CatalogStep {
    Catalog before, after;
  };
  struct Entry {
    std::uint64_t wall_ms = 0;
    std::variant<Event, CatalogStep> what;
  };
  struct Batch {
    std::vector<Entry> entries;
    std::uint64_t next = 0;  // where the next read starts
    bool has_gap = false;    // entries in front of these are gone
  };
  // Messages that did not reach the queues of amq.rabbitmq.event and amq.rabbitmq.log.
  struct Drops {
    std::atomic<std::uint64_t> events{0}, log_lines{0};
  };

  // How long an entry is kept, and how long recording continues after the last read.
  static constexpr std::uint64_t keep_ms = 10'000;
  static constexpr std::size_t most_entries = 10'000;  // fewer where they keep many policies alive

  // If false, callers need not build events.
  bool is_read() const {
    return is_read_.load(std::memory_order_relaxed) || subscriber() != nullptr;
  }
  void add(Event event, std::uint64_t wall_ms);
  // Every reactor reports each catalog; only the first report is recorded.
  void on_catalog(const Catalog& catalog, std::uint64_t wall_ms);
  // Without `from`, reading starts now. `catalog` is the reader's catalog.
  Batch read(std::optional<std::uint64_t> from, const Catalog& catalog, std::uint64_t wall_ms);
  // Call periodically. Stops recording if there are no readers left.
  void tend(std::uint64_t wall_ms);

  // The subscriber lives until the reactors have stopped. Null: none.
  void subscribe(EventSubscriber* subscriber) { subscriber_ = subscriber; }
  // Null unless one is enabled.
  EventSubscriber* subscriber() const;
  // EventSubscriber::attribute(), if there is a subscriber.
  std::shared_ptr<const void> attribute(const std::string& action, const Actor& actor) const;
  Drops& drops() { return drops_; }

 private:
  void push(Entry entry);
  bool goes_on(std::uint64_t wall_ms);

  std::atomic<bool> is_read_{false};
  std::atomic<EventSubscriber*> subscriber_{nullptr};
  Drops drops_;
  std::mutex mutex_;
  std::uint64_t read_at_ms_ = 0;
  std::uint64_t first_ = 0;  // the number of the first entry
  std::deque<Entry> entries_;
  std::size_t weight_ = 0;  // of all entries
  Catalog catalog_;         // the newest one reported
};

}  // namespace warren::service
