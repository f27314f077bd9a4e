// MoveContext: the parts of a QueueLeader with which it moves queues. Owned by LeaderMoves; pure.
#pragma once

#include <cstdint>
#include <optional>
#include <utility>
#include <vector>

#include "broker/queue/dispatch/dispatcher.h"
#include "broker/queue_group/dead_letter_feed.h"
#include "broker/queue_group/leader/contents.h"
#include "broker/queue_group/leader/entry_builder.h"
#include "broker/queue_group/leader/leader_config.h"
#include "broker/queue_group/leader/reconciler.h"

namespace warren::queue_group {

struct MoveContext {
  const LedGroup& group;
  const Term term;
  Contents& contents;
  const queue::Dispatcher& dispatcher;
  Reconciler& reconciler;
  EntryBuilder& entries;
  DeadLetterFeed& letters;
  BootTime backup_active_until{0};
  std::uint64_t last_number = 0;

  // Each returns the number under which the result is reported.
  std::uint64_t submit(QueueId queue, GroupId to, std::vector<queue::ClientCommand> commands) {
    group.tell(MoveWork{{term, queue, ++last_number}, to, std::move(commands), std::nullopt});
    return last_number;
  }
  std::uint64_t define(QueueId queue, CatalogIndex epoch, catalog::SwitchStep step) {
    group.tell(MoveWork{{term, queue, ++last_number},
                        catalog_group_id,
                        {},
                        catalog::SwitchQueue{queue, epoch, step, term}});
    return last_number;
  }
};

}  // namespace warren::queue_group
