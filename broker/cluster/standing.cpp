#include "broker/cluster/standing.h"

#include <utility>

#include "broker/runtime/log.h"
#include "broker/runtime/service_manager.h"

namespace warren::cluster {

std::shared_ptr<const catalog::Snapshot> Standing::catalog() const {
  const std::lock_guard lock(mutex_);
  return catalog_;
}

void Standing::set_catalog(std::shared_ptr<const catalog::Snapshot> catalog) {
  const std::lock_guard lock(mutex_);
  catalog_.swap(catalog);
}

std::string Standing::waiting_for() const {
  const std::lock_guard lock(mutex_);
  return waiting_for_;
}

void Standing::wait_for(std::string what) {
  const std::lock_guard lock(mutex_);
  if (waiting_for_ != what && !what.empty()) {
    runtime::log_info("waiting: {}", what);
    if (!serving)
      runtime::tell_service_manager(runtime::ServiceState::starting, "waiting: " + what);
  }
  waiting_for_ = std::move(what);
}

void Standing::set_leads(GroupId group, bool leads) {
  const std::lock_guard lock(mutex_);
  std::erase(led_, group);
  if (leads) led_.push_back(group);
}

std::optional<GroupId> Standing::best_group() const {
  const std::lock_guard lock(mutex_);
  return catalog_ ? catalog_->choose_led_group(led_) : std::nullopt;
}

}  // namespace warren::cluster
