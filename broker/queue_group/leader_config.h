// The bounds of a QueueLeader, and what all of its parts work with. Plain values.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>

#include "broker/queue/dispatcher_config.h"
#include "broker/queue_group/dead_letter_feed.h"
#include "broker/queue_group/entry_cache.h"
#include "broker/queue_group/events.h"
#include "broker/queue_group/queue_state.h"
#include "broker/raft_group/ports.h"

namespace warren::queue_group {

// Sees what replicas apply and leaders say, before anybody acts on it: the simulation's checkers.
class Observer {
 public:
  virtual ~Observer() = default;
  virtual void on_applied(GroupId group, const QueueApplied& applied) = 0;
  virtual void on_sent(GroupId group, const session::ToClient& message) = 0;
  virtual void on_event(GroupId group, const Event& event) = 0;
};

struct LeaderConfig {
  NodeId self;  // its sessions get deliveries as values
  queue::DispatcherConfig dispatcher;
  std::uint64_t window = session::default_window;  // batches a session
  std::size_t entry_bytes = 1u << 20;              // an entry takes no more batches above
  // While this many are proposed and not applied, batches gather in one entry until it has
  // `full_entry` octets: a busy group pays a sync and a round of messages for each entry.
  std::size_t entries_in_flight = 2;
  std::size_t full_entry = 16u << 10;
  BootTime gather_time{0};                // see EntryPace; 0: no entry waits
  std::size_t cache_bytes = 16u << 20;    // recent contents
  std::shared_ptr<CacheRoom> cache_room;  // shared with other leaders; null: one of its own
  std::size_t poll_limit = 1024;          // handouts a turn, in steps of
  std::size_t poll_step = 64;
  // Entries being read: no more is handed out meanwhile, for each brings an entry of a MiB or more
  // however small the message is.
  std::size_t reads = 16;
  std::size_t event_bytes = 1u << 20;    // one message of deliveries
  std::size_t page_octets = 256u << 10;  // of contents, and so many messages: what one browse reads
  std::size_t page_messages = 256;
  DeadLetterLimits dead_letters;
  Observer* observer = nullptr;
};

// The group that a leader leads. The state and the ports outlive the leader.
struct Led {
  GroupId id;
  const QueueState& state;
  raft_group::Ports& ports;
  LeaderConfig config;
  Tell on_event;

  const queue::Machine& machine() const { return state.machine(); }
  void tell(Event event) const {
    if (config.observer != nullptr) config.observer->on_event(id, event);
    on_event(id, std::move(event));
  }
};

}  // namespace warren::queue_group
