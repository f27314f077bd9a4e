// Definitions: one reactor's view of the catalog, and the interface for changing it. Every call is
// made on that reactor, and every callback runs there asynchronously. Lives as long as the node.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <utility>

#include "broker/base/done.h"
#include "broker/base/ids.h"
#include "broker/catalog/commands/command.h"
#include "broker/catalog/snapshot.h"

namespace warren::service {

class EventLog;
class Traffic;

class Definitions {
 public:
  virtual ~Definitions() = default;

  virtual NodeId self() const = 0;
  // Immutable, and never null once the node serves. Copy the pointer to keep it beyond this turn.
  virtual const std::shared_ptr<const catalog::Snapshot>& catalog() const = 0;
  // Whether the node holds its routing lease. Without it, publishes wait unrouted for
  // when_routable().
  virtual bool may_route() const = 0;
  virtual void when_routable(std::function<void()> resume) = 0;

  // `done`: the command is committed, and every node that routes has applied it.
  virtual void define(catalog::Command command, Done<catalog::Outcome> done) = 0;
  // Seals the queue in its group, then deletes it from the catalog. `done` gets the number of
  // deleted messages.
  virtual void delete_queue(QueueId queue, bool if_unused, bool if_empty,
                            Done<std::uint64_t> done) = 0;
  // The same with `if_unused`, for auto-deletion. A cluster also spares a queue that has a delayed
  // message, whose leader deletes it later.
  virtual void auto_delete_queue(QueueId queue, Done<std::uint64_t> done) {
    delete_queue(queue, true, false, std::move(done));
  }

  // Both are notified of each new catalog. `traffic` counts the queues that are declared and
  // deleted here.
  struct Watchers {
    std::shared_ptr<Traffic> traffic;
    std::shared_ptr<EventLog> events;
  };
  virtual void report_to(const Watchers& /*watchers*/) {}
};

}  // namespace warren::service
