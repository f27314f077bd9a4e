#include "broker/node/backup/backup_chores.h"

#include <utility>

#include "broker/catalog/backup_parameters.h"
#include "broker/runtime/log.h"

namespace warren {

void BackupChores::poll(const catalog::Snapshot& catalog, const runtime::Scheduler& clock,
                        CatalogWriter& writer) {
  for (Pause* pause : {&transfers_, &trims_})
    if (pause->is_abandoned(catalog, clock.now())) writer.erase(pause->parameter);
  for (auto& [subject, command] : restores_.due(catalog, clock.now(), clock.wall_ms())) {
    if (writer.is_writing(subject)) continue;
    runtime::log_warning("deleting {}, which an interrupted restore has left behind", subject);
    writer.write(subject, std::move(command));
  }
}

// A backup renews its pauses every two seconds, until it crashes or is disconnected.
bool BackupChores::Pause::is_abandoned(const catalog::Snapshot& catalog, BootTime now) {
  constexpr Milliseconds abandoned_pause_after{10'000};
  const catalog::ParameterInfo* pause =
      catalog.parameters().find({"", catalog::internal_component, parameter});
  if (pause == nullptr) return false;
  if (std::exchange(value, pause->value) != pause->value) renewed = now;
  return now >= renewed + abandoned_pause_after;
}

}  // namespace warren
