// Health: this node's alarms and readiness. The watches report to it, and it decides whether
// clients should be sent here. It measures nothing itself. Owned by Node; any thread.
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

#include "broker/cluster/membership/departure.h"
#include "broker/cluster/membership/node_status.h"
#include "broker/config/settings.h"
#include "broker/inspect/node/health_view.h"
#include "broker/inspect/survey.h"
#include "broker/metrics/cleaner_meter.h"
#include "broker/node/alarms/index_memory.h"
#include "broker/tls/certificate_watch.h"

namespace warren {

// What RivalWatch has found. The texts are empty if there is no other cluster.
struct OtherCluster {
  std::string problem, remedy;
  bool blocks_publishers = false;
};

class Health final : public inspect::HealthView {
 public:
  // `status` and `certificates` outlive it.
  Health(const config::Settings& settings, const cluster::NodeStatus& status,
         const tls::CertificateWatch& certificates);

  void set_front_end(std::shared_ptr<const inspect::FrontEnd> front_end);
  // What the node's replicas still lack after its start; empty once they have caught up.
  void set_missing(std::string missing);
  void set_disk_stall(std::string reason);  // empty while the disk responds
  void set_leaving(cluster::Leaving leaving) { leaving_ = leaving; }

  void set_resource_alarms(bool memory, bool disk);
  // Whether any node has a disk alarm.
  void set_low_on_disk(bool is_low) { is_low_on_disk_ = is_low; }
  bool is_low_on_disk() const { return is_low_on_disk_; }
  // Whether any node has an alarm, or this one is close to its disk alarm.
  void set_low_on_resources(bool is_low) { is_low_on_resources_ = is_low; }
  bool is_low_on_resources() const { return is_low_on_resources_; }
  void set_memory_limit(std::uint64_t bytes);
  void set_disk_free_limit(std::uint64_t bytes);
  // The texts of the resource alarms of all nodes.
  void set_cluster_alarms(std::vector<std::string> texts);
  // It blocks no client and fails no health check, because the node can still serve.
  void set_secret_alarm(std::string text);
  // The names that ScaleDownWatch has found.
  void set_members_without_pod(std::vector<std::string> names);
  std::vector<std::string> members_without_pod() const;
  // What TenantWatch has restricted.
  void set_tenant_notices(std::vector<inspect::NodeNotice> notices);
  // What WatermarkWatch has found.
  void set_index_notices(std::vector<inspect::NodeNotice> notices);
  std::vector<inspect::NodeNotice> memory_notices() const;  // of both
  void set_other_cluster(OtherCluster found);
  OtherCluster other_cluster() const;
  const std::shared_ptr<metrics::CleanerMeter>& cleaner() const { return cleaner_; }
  const std::shared_ptr<IndexMemory>& index_memory() const { return index_memory_; }

  std::shared_ptr<const inspect::FrontEnd> front_end() const override;
  std::string not_serving_reason() const override;
  std::string unhealthy_reason() const override;
  inspect::ResourceState resources() const override;
  std::vector<std::string> alarms() const override;
  std::vector<inspect::Certificate> certificates() const override;
  std::vector<inspect::RevocationList> revocation_lists() const override;
  // The node has served clients, but its routing lease has expired for longer than an election
  // takes.
  bool lacks_quorum() const;
  bool has_certificate_alarm() const { return !certificates_.alarms().empty(); }
  cluster::Leaving leaving() const override { return leaving_; }

 private:
  const cluster::NodeStatus& status_;
  const tls::CertificateWatch& certificates_;
  std::atomic<cluster::Leaving> leaving_{cluster::Leaving::no};
  std::atomic<bool> is_low_on_disk_{false}, is_low_on_resources_ = false;
  const std::shared_ptr<metrics::CleanerMeter> cleaner_ = std::make_shared<metrics::CleanerMeter>();
  const std::shared_ptr<IndexMemory> index_memory_ = std::make_shared<IndexMemory>();
  mutable std::mutex mutex_;
  std::shared_ptr<const inspect::FrontEnd> front_end_;
  std::string missing_ = "its replicas have not been checked yet";
  std::string disk_stall_;
  inspect::ResourceState resources_;
  std::vector<std::string> cluster_alarms_, members_without_pod_;
  std::string secret_alarm_;
  OtherCluster other_cluster_;
  std::vector<inspect::NodeNotice> tenant_notices_, index_notices_;
};

}  // namespace warren
