// Traffic: what the clients of one reactor have done, by vhost, exchange and queue, and in all. It
// decides how long a count is kept: as long as its object is in the catalog. Owned by the broker;
// its reactor. Listings ask every reactor of every node, and add up.
#pragma once

#include <boost/unordered/unordered_flat_map.hpp>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include "broker/catalog/snapshot.h"
#include "broker/metrics/counts.h"

namespace warren::service {

using FlowMeter = metrics::Meter<metrics::Flow>;

struct QueueTraffic {
  FlowMeter flow;
  metrics::QueueType type = metrics::QueueType::classic;
};

struct VhostTraffic {
  FlowMeter flow{metrics::Keep::day};
  metrics::Meter<metrics::Octets> octets{metrics::Keep::day};
  std::map<std::string, FlowMeter, std::less<>> exchanges;  // those that were published to
};

class Traffic {
 public:
  using Vhosts = std::map<std::string, std::shared_ptr<VhostTraffic>, std::less<>>;

  // No message asks the clock: the broker's tick tells the time.
  void set_time(std::uint64_t wall_ms) { now_ = metrics::period_at(wall_ms); }
  metrics::Period now() const { return now_; }

  // Both begin to count what was not counted yet. A queue's lives as long as the queue is in the
  // catalog; that of a queue that is gone is listed nowhere.
  const std::shared_ptr<VhostTraffic>& vhost(const std::string& name);
  QueueTraffic& queue(const catalog::Snapshot& catalog, QueueId id);
  metrics::Totals& totals() { return totals_; }
  void count(metrics::Churn what);
  void on_catalog(const catalog::Snapshot& before, const catalog::Snapshot& now);
  // The totals of messages stay.
  void reset(metrics::Resettable what);

  const Vhosts& vhosts() const { return vhosts_; }
  // Null: no client of this reactor has used it.
  const QueueTraffic* find(QueueId id) const;
  const metrics::Meter<metrics::Churn>& churn() const { return churn_; }

 private:
  void forget_exchanges(const catalog::Snapshot& catalog);

  metrics::Period now_;
  metrics::Totals totals_;
  metrics::Meter<metrics::Churn> churn_{metrics::Keep::day};
  Vhosts vhosts_;
  boost::unordered_flat_map<QueueId, std::unique_ptr<QueueTraffic>, std::hash<QueueId>> queues_;
  QueueTraffic gone_{FlowMeter(metrics::Keep::rate)};
  CatalogIndex swept_at_;
};

}  // namespace warren::service
