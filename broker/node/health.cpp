#include "broker/node/health.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "broker/runtime/system_clock.h"

namespace warren {

namespace {

// The node stays ready during the short time that an election takes.
constexpr Milliseconds routing_lease_grace{1000};

}  // namespace

Health::Health(const config::Settings& settings, const cluster::NodeStatus& status,
               const tls::CertificateWatch& certificates)
    : status_(status),
      certificates_(certificates),
      resources_{.memory_limit = settings.memory_limit,
                 .disk_free_limit = settings.disk_free_limit} {}

void Health::set_front_end(std::shared_ptr<const inspect::FrontEnd> front_end) {
  const std::lock_guard lock(mutex_);
  front_end_ = std::move(front_end);
}

void Health::set_missing(std::string missing) {
  const std::lock_guard lock(mutex_);
  missing_ = std::move(missing);
}

void Health::set_disk_stall(std::string reason) {
  const std::lock_guard lock(mutex_);
  disk_stall_ = std::move(reason);
}

void Health::set_resource_alarms(bool memory, bool disk) {
  const std::lock_guard lock(mutex_);
  resources_.memory_alarm = memory;
  resources_.disk_alarm = disk;
}

void Health::set_memory_limit(std::uint64_t bytes) {
  const std::lock_guard lock(mutex_);
  resources_.memory_limit = bytes;
}

void Health::set_disk_free_limit(std::uint64_t bytes) {
  const std::lock_guard lock(mutex_);
  resources_.disk_free_limit = bytes;
}

void Health::set_cluster_alarms(std::vector<std::string> texts) {
  const std::lock_guard lock(mutex_);
  cluster_alarms_ = std::move(texts);
}

void Health::set_secret_alarm(std::string text) {
  const std::lock_guard lock(mutex_);
  secret_alarm_ = std::move(text);
}

void Health::set_members_without_pod(std::vector<std::string> names) {
  const std::lock_guard lock(mutex_);
  members_without_pod_ = std::move(names);
}

std::vector<std::string> Health::members_without_pod() const {
  const std::lock_guard lock(mutex_);
  return members_without_pod_;
}

void Health::set_tenant_notices(std::vector<inspect::NodeNotice> notices) {
  const std::scoped_lock lock(mutex_);
  tenant_notices_ = std::move(notices);
}

void Health::set_index_notices(std::vector<inspect::NodeNotice> notices) {
  const std::scoped_lock lock(mutex_);
  index_notices_ = std::move(notices);
}

std::vector<inspect::NodeNotice> Health::memory_notices() const {
  const std::scoped_lock lock(mutex_);
  std::vector<inspect::NodeNotice> notices = tenant_notices_;
  notices.insert(notices.end(), index_notices_.begin(), index_notices_.end());
  return notices;
}

void Health::set_other_cluster(OtherCluster found) {
  const std::lock_guard lock(mutex_);
  other_cluster_ = std::move(found);
}

OtherCluster Health::other_cluster() const {
  const std::lock_guard lock(mutex_);
  return other_cluster_;
}

std::shared_ptr<const inspect::FrontEnd> Health::front_end() const {
  const std::lock_guard lock(mutex_);
  return front_end_;
}

std::string Health::not_serving_reason() const {
  if (status_.drained && status_.serving && front_end() && leaving_ != cluster::Leaving::gone)
    return "this node is drained: run 'warrenctl revive' to accept clients again";
  return unhealthy_reason();
}

std::string Health::unhealthy_reason() const {
  if (!status_.serving || !front_end()) {
    std::string waiting_for = status_.waiting_for();
    return waiting_for.empty() ? "this node is starting or stopping" : waiting_for;
  }
  if (leaving_ == cluster::Leaving::gone) return "this node is stopping";
  const std::lock_guard lock(mutex_);
  if (other_cluster_.blocks_publishers) return other_cluster_.problem;
  // A stalled disk may cost the node its lease, so it is the more useful reason.
  if (!disk_stall_.empty()) return disk_stall_;
  if (status_.is_stranded)
    return "broken links separate this node from the leaders of some Raft groups";
  if (lacks_quorum())
    return "this node has no routing lease: it cannot reach a quorum of the nodes";
  return missing_;
}

bool Health::lacks_quorum() const {
  return status_.serving &&
         runtime::boot_now() - routing_lease_grace >= status_.routes_until.load();
}

// A memory alarm is not reported while the node catches up after its start. It needs that memory
// only for a while, and blocking the publishers on other nodes would not help it.
inspect::ResourceState Health::resources() const {
  const std::lock_guard lock(mutex_);
  inspect::ResourceState reported = resources_;
  reported.memory_alarm = resources_.memory_alarm && missing_.empty();
  return reported;
}

std::vector<std::string> Health::alarms() const {
  std::unique_lock lock(mutex_);
  std::vector<std::string> texts = cluster_alarms_;
  if (!secret_alarm_.empty()) texts.push_back(secret_alarm_);
  lock.unlock();
  std::ranges::move(status_.alarms(), std::back_inserter(texts));
  std::ranges::move(certificates_.alarms(), std::back_inserter(texts));
  return texts;
}

std::vector<inspect::Certificate> Health::certificates() const {
  std::vector<inspect::Certificate> rows;
  for (const auto& [use, one, is_authority] : certificates_.certificates())
    rows.push_back({use, one.file, one.names.subject, one.names.issuer, one.names.validity,
                    one.not_after_s, is_authority});
  return rows;
}

std::vector<inspect::RevocationList> Health::revocation_lists() const {
  const auto now_s = static_cast<std::int64_t>(runtime::wall_ms_now() / 1000);
  std::vector<inspect::RevocationList> rows;
  for (const auto& [use, list] : certificates_.revocation_lists())
    if (list.next_update_s != INT64_MAX)
      rows.push_back(
          {use, list.file, list.next_update_s, list.is_due_at(now_s), list.state_at(now_s)});
  return rows;
}

}  // namespace warren
