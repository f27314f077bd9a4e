#include "broker/node/backup/backup_chores.h"

#include <utility>

#include "broker/catalog/backup_parameters.h"
#include "broker/runtime/log.h"

namespace warren {

void BackupChores::poll(const catalog::Snapshot& catalog, const runtime::Scheduler& clock,
                        CatalogWriter& writer) {
  if (is_pause_abandoned(catalog, clock.now())) writer.erase(catalog::transfer_pause_parameter);
  for (auto& [subject, command] : restores_.due(catalog, clock.now(), clock.wall_ms())) {
    if (writer.is_writing(subject)) continue;
    runtime::log_warning("deleting {}, which an interrupted restore has left behind", subject);
    writer.write(subject, std::move(command));
  }
}

// A backup renews its pause of transfers every two seconds, until it crashes or is disconnected.
bool BackupChores::is_pause_abandoned(const catalog::Snapshot& catalog, BootTime now) {
  constexpr Milliseconds abandoned_pause_after{10'000};
  const catalog::ParameterInfo* pause = catalog::transfer_pause(catalog);
  if (pause == nullptr) return false;
  if (std::exchange(pause_value_, pause->value) != pause->value) pause_renewed_ = now;
  return now >= pause_renewed_ + abandoned_pause_after;
}

}  // namespace warren
