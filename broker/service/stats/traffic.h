// Traffic: counters for the clients of one reactor, by vhost, exchange and queue, and in total. A
// counter is kept as long as its object is in the catalog. Owned by the ReactorContext; lives on
// its reactor. Listings sum the counters of every reactor of every node.
#pragma once

#include <boost/unordered/unordered_flat_map.hpp>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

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
  metrics::Meter<metrics::ByteDirection> bytes{metrics::Keep::day};
  std::map<std::string, FlowMeter, std::less<>> exchanges;  // those that were published to
};

class Traffic {
 public:
  using Vhosts = std::map<std::string, std::shared_ptr<VhostTraffic>, std::less<>>;

  // The ReactorContext's tick sets the time, so that counting a message does not read the clock.
  void set_time(std::uint64_t wall_ms) { now_ = metrics::period_at(wall_ms); }
  metrics::Period now() const { return now_; }

  // Both create the counters on first use. A queue's counters live as long as the queue is in the
  // catalog; those of a deleted queue are not listed.
  const std::shared_ptr<VhostTraffic>& vhost(const std::string& name);
  QueueTraffic& queue(const catalog::Snapshot& catalog, QueueId id);
  metrics::Totals& totals() { return totals_; }
  void count(metrics::Churn what);
  // An event of a message, for the sums over all vhosts.
  void count(metrics::Flow what) { flow_.add(what, now_); }
  void on_catalog(const catalog::Snapshot& before, const catalog::Snapshot& now);
  // Message totals are not reset.
  void reset(metrics::Resettable what);

  const Vhosts& vhosts() const { return vhosts_; }
  // Null: no client of this reactor has used it.
  const QueueTraffic* find(QueueId id) const;
  std::vector<QueueId> queue_ids() const;  // all that find() knows, in no order
  const metrics::Meter<metrics::Churn>& churn() const { return churn_; }
  // Sums over vhosts include these, so that they do not fall when a vhost is deleted.
  metrics::Reading<metrics::Flow> flow_of_deleted_vhosts(const metrics::Moments& moments) const;
  const metrics::Counts<metrics::ByteDirection>& bytes_of_deleted_vhosts() const {
    return deleted_bytes_;
  }

 private:
  void forget_exchanges(const catalog::Snapshot& catalog);

  metrics::Period now_;
  metrics::Totals totals_;
  metrics::Meter<metrics::Churn> churn_{metrics::Keep::day};
  FlowMeter flow_{metrics::Keep::day};  // of all vhosts, deleted ones too
  metrics::Counts<metrics::ByteDirection> deleted_bytes_;
  Vhosts vhosts_;
  boost::unordered_flat_map<QueueId, std::unique_ptr<QueueTraffic>, std::hash<QueueId>> queues_;
  QueueTraffic gone_{FlowMeter(metrics::Keep::rate)};
  CatalogIndex swept_at_;
};

}  // namespace warren::service
