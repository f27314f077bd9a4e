// The bounds of a QueueSession, each from the configuration. Plain values; PublishRoom: one
// reactor; HeldRoom: any thread.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>

#include "broker/base/clock.h"
#include "broker/queue_group/light_publishers.h"
#include "broker/queue_group/log_runs.h"
#include "broker/session/client_stream.h"

namespace warren::queue_group {

// What the clients of one reactor may hold together of commands without an outcome. Pure.
struct PublishRoom {
  explicit PublishRoom(std::uint64_t most) : limit(most) {}
  const std::uint64_t limit;
  std::uint64_t bytes = 0;
  std::shared_ptr<LightPublishers> light_publishers;  // of the node; null: assumed to be active
};

// What the sessions of one node hold together for unreachable hosts.
struct HeldRoom {
  std::atomic<std::uint64_t> bytes = 0, sessions = 0;
};

struct SessionConfig {
  Milliseconds publish_timeout{15000};
  Milliseconds request_timeout{15000};
  // writable() is false above the first; and, so that nobody waits long behind a slow disk, above
  // the second while the oldest batch waits longer than its patience. That is twice the time of a
  // quick commit, but at least `least_patience` and at most `patience`.
  std::uint64_t undecided_bytes = 8u << 20;
  std::uint64_t undecided_floor = 256u << 10;
  Milliseconds least_patience{100}, patience{250};
  // writable() is also false above `mixed_undecided_bytes` while a light publisher is beside a
  // flood (see PublisherMix), unless the quickest recent commit took `patience` or longer.
  std::uint64_t mixed_undecided_bytes = 512u << 10;
  std::shared_ptr<PublishRoom> publish_room;              // null: bounded by the group alone
  std::size_t batch_bytes = 1u << 20;                     // a batch is closed above
  std::size_t own_batch_bytes = default_own_entry_bytes;  // see borders_large_run()
  // A local group's host that owes an answer is out of reach when there was no path to it for the
  // first, or it said nothing for the second.
  Milliseconds without_path{250};
  Milliseconds without_word{2500};
  // The node's limit on the memory of commands for such hosts. Above it, queues are deleted.
  std::uint64_t held_bytes = 48u << 20;
  std::shared_ptr<HeldRoom> held_room = std::make_shared<HeldRoom>();
  session::ClientLimits stream;
};

}  // namespace warren::queue_group
