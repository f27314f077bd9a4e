// The limits of a QueueLeader, and the context that its parts share. Plain values.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>

#include "broker/queue/dispatch/dispatcher_config.h"
#include "broker/queue/stream/cleaning_schedule.h"
#include "broker/queue_group/dead_letter_feed.h"
#include "broker/queue_group/events.h"
#include "broker/queue_group/index_meter.h"
#include "broker/queue_group/leader/entry_cache.h"
#include "broker/queue_group/log_runs.h"
#include "broker/queue_group/queue_state.h"
#include "broker/raft_group/ports.h"

namespace warren::queue_group {

class PageStore;  // page_store.h

// Sees what replicas apply and what leaders send, before anything acts on it. Implemented by the
// simulation's checkers.
class Observer {
 public:
  virtual ~Observer() = default;
  virtual void on_applied(GroupId group, const QueueApplied& applied) = 0;
  virtual void on_sent(GroupId group, const session::ToClient& message) = 0;
  virtual void on_event(GroupId group, const Event& event) = 0;
  virtual void on_letters(GroupId /*group*/, std::span<const DeadLetterAnswer> /*answers*/) {}
};

struct LeaderConfig {
  NodeId self;  // sessions of this node get deliveries by value, without encoding
  queue::DispatcherConfig dispatcher;
  std::uint64_t window = session::default_window;  // batches per session
  std::size_t entry_bytes = 1u << 20;              // an entry of this size takes no more batches
  std::size_t own_entry_bytes = default_own_entry_bytes;  // see EntryMix
  // While this many entries are proposed but not applied, batches accumulate in the next entry
  // until it has `full_entry` bytes, because each entry costs a sync and a round of messages.
  std::size_t entries_in_flight = 2;
  std::size_t full_entry = 16u << 10;
  // While fewer than `light_load` enqueues are uncommitted, this higher limit applies. Larger
  // entries would save little CPU, and waiting for an earlier one would add a commit's latency.
  std::size_t light_entries_in_flight = 8;
  std::size_t light_load = 0;  // 0: the higher limit never applies
  // Acks that nobody waits for are kept this long for an entry that is needed anyway.
  BootTime ack_delay{0};
  std::size_t cache_bytes = 16u << 20;    // for the contents of recent entries
  std::shared_ptr<CacheRoom> cache_room;  // shared with other leaders; null: not shared
  std::size_t poll_limit = 1024;          // handouts per turn, polled in steps of `poll_step`
  std::size_t poll_step = 64;
  // The limit on concurrent entry reads. Dispatching pauses at this limit, because each read can
  // load a MiB or more however small the message is.
  std::size_t reads = 16;
  std::size_t event_bytes = 1u << 20;   // size limit of one event with deliveries
  std::size_t page_bytes = 256u << 10;  // with `page_messages`, limits one page of a browse
  std::size_t page_messages = 256;
  DeadLetterLimits dead_letters;
  queue::CleanerTimes cleaner;
  // After this time the leader's node finishes a transaction in place of its coordinator. It is
  // longer than an election, so that a failover alone rolls nothing back.
  Milliseconds transaction_timeout{5'000};
  std::uint64_t segment_span = QueueParts::default_span;  // must be the same on all replicas
  PartTypes parts;  // likewise, apart from those of a level that the cluster has not reached
  Observer* observer = nullptr;
  IndexGauge index_gauge;
  std::shared_ptr<PageStore> pages;  // for the local group; null: its log stays in memory
};

// The group that a QueueLeader leads. The state and the ports outlive the leader.
struct LedGroup {
  GroupId id;
  const QueueState& state;
  raft_group::Ports& ports;
  LeaderConfig config;
  Tell on_event;
  Stamp wall_time;  // of the current turn, for UTC() in filters

  const queue::Machine& machine() const { return state.machine(); }
  void tell(Event event) const {
    if (config.observer != nullptr) config.observer->on_event(id, event);
    on_event(id, std::move(event));
  }
};

}  // namespace warren::queue_group
