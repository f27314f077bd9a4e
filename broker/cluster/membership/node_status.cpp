#include "broker/cluster/membership/node_status.h"

#include <utility>

#include "broker/runtime/log.h"
#include "broker/runtime/service_manager.h"

namespace warren::cluster {

std::shared_ptr<const catalog::Snapshot> NodeStatus::catalog() const {
  const std::lock_guard lock(mutex_);
  return catalog_;
}

void NodeStatus::set_catalog(std::shared_ptr<const catalog::Snapshot> catalog) {
  const std::lock_guard lock(mutex_);
  catalog_.swap(catalog);
}

std::string NodeStatus::name_of(NodeId node) const {
  const auto snapshot = catalog();
  const catalog::NodeInfo* info = snapshot ? snapshot->node(node) : nullptr;
  return info != nullptr ? info->name : "another node";
}

std::string NodeStatus::waiting_for() const {
  const std::lock_guard lock(mutex_);
  return waiting_for_;
}

void NodeStatus::wait_for(std::string what, Wait wait) {
  const std::lock_guard lock(mutex_);
  if (waiting_for_ != what && !what.empty()) {
    const bool is_routine = wait == Wait::normal_step && !serving;
    runtime::log_line(is_routine ? runtime::LogLevel::debug : runtime::LogLevel::info, "{}", what);
    if (!serving) runtime::tell_service_manager(runtime::ServiceState::starting, what);
  }
  waiting_for_ = std::move(what);
}

void NodeStatus::set_alarm(Alarm alarm, std::string text) {
  const std::lock_guard lock(mutex_);
  alarms_[alarm] = std::move(text);
}

void NodeStatus::set_damage(GroupId group, std::string text) {
  const std::lock_guard lock(mutex_);
  damage_[group] = std::move(text);
}

void NodeStatus::set_suspension(GroupId group, std::string text) {
  const std::lock_guard lock(mutex_);
  suspensions_[group] = std::move(text);
}

std::vector<std::string> NodeStatus::alarms() const {
  const std::lock_guard lock(mutex_);
  std::vector<std::string> texts;
  for (const auto& [alarm, text] : alarms_)
    if (!text.empty()) texts.push_back(text);
  for (const auto* of_groups : {&suspensions_, &damage_})
    for (const auto& [group, text] : *of_groups)
      if (!text.empty()) texts.push_back(text);
  return texts;
}

void NodeStatus::set_abstains(GroupId group, bool abstains) {
  const std::lock_guard lock(mutex_);
  std::erase(abstaining_, group);
  if (abstains) abstaining_.push_back(group);
}

std::vector<GroupId> NodeStatus::abstaining() const {
  const std::lock_guard lock(mutex_);
  return abstaining_;
}

void NodeStatus::set_leads(GroupId group, bool leads) {
  const std::lock_guard lock(mutex_);
  std::erase(led_, group);
  if (leads) led_.push_back(group);
}

std::vector<GroupId> NodeStatus::led() const {
  const std::lock_guard lock(mutex_);
  return led_;
}

void NodeStatus::set_links(LinkState links) {
  const std::lock_guard lock(mutex_);
  links_ = std::move(links);
}

LinkState NodeStatus::links() const {
  const std::lock_guard lock(mutex_);
  return links_;
}

void NodeStatus::set_catch_up(const inspect::CatchUpState& state) {
  const std::lock_guard lock(mutex_);
  catch_up_ = state;
}

inspect::CatchUpState NodeStatus::catch_up() const {
  const std::lock_guard lock(mutex_);
  return catch_up_;
}

void NodeStatus::add_election(const inspect::Election& election) {
  constexpr std::size_t kept_per_group = 10;
  const std::lock_guard lock(mutex_);
  std::vector<inspect::Election>& recent = elections_[election.group];
  if (!recent.empty() && recent.back().term == election.term) return;
  if (recent.size() == kept_per_group) recent.erase(recent.begin());
  recent.push_back(election);
}

std::vector<inspect::Election> NodeStatus::elections() const {
  const std::lock_guard lock(mutex_);
  std::vector<inspect::Election> all;
  for (const auto& [group, recent] : elections_)
    all.insert(all.end(), recent.begin(), recent.end());
  return all;
}

}  // namespace warren::cluster
