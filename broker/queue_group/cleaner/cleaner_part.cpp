#include "broker/queue_group/cleaner/cleaner_part.h"

#include "broker/catalog/level_4_features.h"
#include "broker/queue_group/cleaner/cleaning_watch.h"

namespace warren::queue_group {

PartType CleanerPart::type() {
  return {.id = queue::cleaner_part_id,
          .level = catalog::topics_level,
          .make = [](const PartHost&) -> std::unique_ptr<ReplicatedPart> {
            return std::make_unique<CleanerPart>();
          }};
}

std::unique_ptr<PartLeader> CleanerPart::lead(const LedGroup& group,
                                              queue::StampClock clock) const {
  if (is_local(group.id)) return nullptr;
  return std::make_unique<CleaningWatch>(group, clock);
}

}  // namespace warren::queue_group
