#include "broker/node/store/cleaner_setup.h"

#include <algorithm>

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

}  // namespace warren
