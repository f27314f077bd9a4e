// Setting: the archive that an operator has started, as the catalog stores it. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "broker/archive/format/names.h"
#include "broker/base/clock.h"
#include "broker/catalog/commands/metadata_commands.h"
#include "broker/catalog/snapshot.h"

namespace warren::archive {

struct Setting {
  std::string url;
  Milliseconds keep = std::chrono::days(7), interval{1000};
  std::uint64_t started_ms = 0;
  std::string halted;               // why the archive has stopped by itself; empty while it runs
  std::uint64_t unverified_ms = 0;  // the moment of the last verification, if that has failed

  Timeline timeline(const catalog::Snapshot& catalog) const {
    return {started_ms, catalog.layout().former_ids.size(), catalog.cluster_id()};
  }
  // Changes that go without a moment for longer than this make a gap.
  Milliseconds gap_time() const { return std::max(Milliseconds(5000), 3 * interval); }
};

std::optional<Setting> setting_of(const catalog::Snapshot& catalog);
// The command is refused if the setting has changed since `catalog`.
catalog::PutParameter change_setting(const catalog::Snapshot& catalog, const Setting& setting);

}  // namespace warren::archive
