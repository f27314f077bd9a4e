// Publishes that prepare a message or say what becomes of it, in a World, for tests.
#pragma once

#include "tests/unit/broker/queue/fixture.h"

namespace warren::queue {

// One entry of it. `command`: its sizes, priority and the like.
inline Outcome publish_prepared(World& world, QueueId queue, const Preparation& preparation,
                                Enqueue command = {}) {
  const QueueRecord* record = world.machine.find(queue);
  const bool full = !preparation.decides() && record != nullptr &&
                    !world.dispatcher.has_room(queue, *record->settings, {}, command.size);
  command.message = {world.begin_entry(), Slot(0)};
  command.stamp = world.stamp();
  command.queues = std::span(&queue, 1);
  command.full = std::span(&queue, full ? 1 : 0);
  command.preparation = preparation;
  const Outcome outcome = world.machine.enqueue(command, world.effects);
  world.applied();
  return outcome;
}

}  // namespace warren::queue
