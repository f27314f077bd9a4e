#include "broker/node/metrics/link_readings.h"

#include <utility>
#include <vector>

#include "broker/inspect/link_problems.h"
#include "broker/protocols/prometheus/readings.h"
#include "broker/runtime/system_clock.h"

namespace warren {

ReadingsDone adding_link_readings(const config::Settings& settings, inspect::Inspector& inspector,
                                  ReadingsDone done) {
  return [&settings, &inspector, done = std::move(done)](prometheus::Readings readings) {
    inspector.own_links([&settings, done, readings = std::move(readings)](
                            const std::vector<inspect::FederationLink>& links) mutable {
      for (const inspect::FederationLink& link : links) {
        ++readings.federation.links_by_status[link.status];
        readings.federation.backlog += link.backlog.value_or(0);
      }
      readings.federation.findings =
          inspect::examine_links(links, runtime::wall_ms_now(), settings.consumer_lag_records);
      done(std::move(readings));
    });
  };
}

}  // namespace warren
