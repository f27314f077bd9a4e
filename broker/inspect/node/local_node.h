// LocalNode: makes this node's row of the node listing from its settings, its health and the
// operating system. It keeps the history of the node's resources, and counts HTTP logins.
// Owned by NodeInspector; any thread.
#pragma once

#include <cstdint>
#include <memory>
#include <mutex>

#include "broker/cluster/membership/node_status.h"
#include "broker/config/settings.h"
#include "broker/inspect/listings.h"
#include "broker/inspect/node/health_view.h"
#include "broker/inspect/survey.h"
#include "broker/metrics/counts.h"
#include "broker/metrics/store_meter.h"

namespace warren::inspect {

class LocalNode {
 public:
  // All three outlive it.
  LocalNode(const config::Settings& settings, const cluster::NodeStatus& status,
            const HealthView& health);

  // Each call also samples the resources. The alarm watch asks for the row every few seconds.
  Node row();
  // The same with `more`, except for the fields that the reactors count.
  Node detailed_row(const metrics::Moments& moments);
  metrics::Counts<metrics::Resource> resources();  // the current values

  // The store's committer updates it, and outlives this object.
  const std::shared_ptr<metrics::StoreMeter>& store_meter() const { return store_meter_; }
  void sample_syncs();  // call once a second
  RecentSyncs recent_syncs() const;

  void count_http_login(bool succeeded);
  metrics::Logins http_logins() const;
  void reset(metrics::Resettable what);

 private:
  enum class Sync : std::uint8_t { all, slow, count };

  void sample_resources(const Node& row);

  const config::Settings& settings_;
  const cluster::NodeStatus& status_;
  const HealthView& health_;
  const std::uint64_t started_ms_;
  const std::shared_ptr<metrics::StoreMeter> store_meter_ = std::make_shared<metrics::StoreMeter>();
  mutable std::mutex mutex_;
  metrics::Logins http_logins_;
  metrics::Meter<metrics::Resource> resources_{metrics::Keep::day};
  metrics::Meter<Sync> syncs_{metrics::Keep::minute};
};

}  // namespace warren::inspect
