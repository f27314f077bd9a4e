#include "broker/node/store/cleaner_setup.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace warren {

service::CleanerConfig cleaner_config(const config::Settings& settings, const Health& health) {
  return {.times = {settings.cleaner_interval, settings.cleaner_min_age},
          .limits = {.map_bytes = std::min(settings.cleaner_memory, settings.memory_limit / 6)},
          .part_bytes = settings.publish_part,
          .bytes_per_second = settings.cleaner_bytes_per_second,
          .has_thread = true,
          .is_low_on_disk = [&health] { return health.is_low_on_disk(); },
          .meter = health.cleaner()};
}

std::vector<inspect::NodeNotice> with_cleaner_notice(std::vector<inspect::NodeNotice> notices,
                                                     const config::Settings& settings,
                                                     const Health& health) {
  metrics::CleanerReading cleaner = health.cleaner()->read();
  if (cleaner.stuck_streams == 0) return notices;
  if (cleaner.stuck_streams > 1)
    cleaner.problem += fmt::format(". {} streams are affected", cleaner.stuck_streams);
  notices.push_back({settings.node_name, "cleaner_stuck", std::move(cleaner.problem),
                     "The stream keeps its replaced records until this is resolved. The cleaner "
                     "tries again by itself"});
  return notices;
}

}  // namespace warren
