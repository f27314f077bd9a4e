#include "broker/node/store/cleaner_setup.h"

#include <algorithm>
#include <cstdint>

namespace warren {

service::CleanerConfig cleaner_config(const config::Settings& settings, const Health& health) {
  return {.times = {settings.cleaner_interval, settings.cleaner_min_age},
          .limits = {.map_bytes = std::min(settings.cleaner_memory, settings.memory_limit / 6),
                     .regroup_window_bytes = std::min<std::uint64_t>(
                         service::PassLimits().regroup_window_bytes, settings.memory_limit / 12)},
          .part_bytes = settings.publish_part,
          .bytes_per_second = settings.cleaner_bytes_per_second,
          .has_thread = true,
          .is_low_on_disk = [&health] { return health.is_low_on_disk(); },
          .is_low_on_resources = [&health] { return health.is_low_on_resources(); },
          .meter = health.cleaner()};
}

}  // namespace warren
