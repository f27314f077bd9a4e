#include "broker/node/jobs/shovel_jobs.h"

#include <boost/asio/io_context.hpp>
#include <utility>

#include "broker/catalog/restored_cluster.h"
#include "broker/jobs/claim.h"
#include "broker/json/fields.h"
#include "broker/runtime/spawn.h"
#include "broker/shovel/claim_names.h"

namespace warren {

namespace {

// Changes to counters alone are written rarely, because each write changes the catalog.
constexpr Milliseconds shovel_counters_period{5000};
// For the same reason, many busy shovels save their stream positions less often than at each poll.
constexpr Milliseconds rest_per_saved_position{25};

}  // namespace

void ShovelJobs::poll(const catalog::Snapshot& catalog, const JobLease& lease) {
  follow(catalog.parameters());
  std::erase_if(running_, [&](const auto& one) { return !defined_.contains(one.first); });
  std::erase_if(positions_, [&](const auto& one) { return !defined_.contains(one.first); });
  follow_positions();
  if (reactor_.now() >= next_save_) save_positions();
  for (const auto& [key, parameter] : defined_)
    supervise(catalog, lease, key);
  interrupted_.clear();  // each was resumed, is deleted, or has a new claim
  for (const std::string& key : claims_)
    if (!defined_.contains(key)) writer_.erase(key);
  for (const std::string& key : stored_positions_)
    if (!defined_.contains(key)) writer_.erase(shovel::position_name(key));
}

void ShovelJobs::follow_positions() {
  for (auto& [key, position] : positions_)
    if (position.follow(*writer_.catalog())) running_.erase(key);
}

void ShovelJobs::save_positions() {
  next_save_ = reactor_.now();
  for (auto& [key, position] : positions_) {
    if (!position.is_saved()) next_save_ += rest_per_saved_position;
    position.save(writer_);
  }
}

void ShovelJobs::leave() {
  running_.clear();
  follow_positions();
  save_positions();
}

// A shovel that began its count again would move too many messages before it is deleted.
void ShovelJobs::interrupt() {
  for (const auto& [key, running] : running_)
    if (const auto remaining = running.shovel.remaining())
      interrupted_[key] = {running.definition, *remaining};
  running_.clear();
}

void ShovelJobs::follow(const catalog::ParameterBook& parameters) {
  using catalog::ParameterInfo;
  parameters.for_each_change(parameters_, [&](const ParameterInfo* was, const ParameterInfo* is) {
    const ParameterInfo& changed = is != nullptr ? *is : *was;
    if (changed.component == shovel::component) {
      const std::string key = shovel::claim_name(changed.vhost, changed.name);
      defined_.erase(key);
      if (is != nullptr) defined_.emplace(key, changed);
    } else if (changed.component == catalog::internal_component &&
               changed.name.starts_with(shovel::claim_prefix)) {
      claims_.erase(changed.name);
      if (is != nullptr) claims_.insert(changed.name);
    } else if (changed.component == catalog::internal_component &&
               changed.name.starts_with(shovel::position_name(shovel::claim_prefix))) {
      const std::string key = changed.name.substr(shovel::position_prefix.size());
      stored_positions_.erase(key);
      if (is != nullptr) stored_positions_.insert(key);
    }
  });
  parameters_ = parameters;
}

void ShovelJobs::supervise(const catalog::Snapshot& catalog, const JobLease& lease,
                           const std::string& key) {
  const auto* noted = catalog.parameters().find({"", catalog::internal_component, key});
  const std::string before = noted != nullptr ? noted->value : "";
  const auto note = [&](const jobs::Claim& next) {
    writer_.write(key,
                  catalog::PutParameter{"", catalog::internal_component, key, next.text(), before});
  };
  const jobs::Claim claim = jobs::Claim::read(before);
  jobs::Claim own{lease.self};
  const jobs::ClaimStep step =
      next_step(claim, is_alive(catalog, claim.owner), lease.self, lease.is_drained);
  if (step != jobs::ClaimStep::run) {
    running_.erase(key);
    if (step == jobs::ClaimStep::wait) positions_.erase(key);
    // The next owner starts at the saved position.
    if (const auto position = positions_.find(key); step == jobs::ClaimStep::release &&
                                                    position != positions_.end() &&
                                                    !position->second.is_saved())
      return;
    if (step != jobs::ClaimStep::wait) note(step == jobs::ClaimStep::take ? own : jobs::Claim());
    return;
  }
  const catalog::ParameterInfo& parameter = defined_.at(key);
  Running* running = run(catalog, key);
  if (running == nullptr) {
    const auto fault = shovel::fault_of(json_util::parsed(parameter.value));
    own.status = {{"state", fault ? "terminated" : "paused"}};
    if (fault)
      own.status["reason"] = *fault;
    else if (catalog::are_links_paused(catalog))
      own.status["reason"] = catalog::paused_links_reason;
    return own.status == claim.status ? void() : note(own);
  }
  if (running->shovel.is_finished())
    return writer_.write(
        key, catalog::DeleteParameter{parameter.vhost, parameter.component, parameter.name});
  own.status = running->shovel.status();
  if (own.status == claim.status) return;
  if (StoredPosition& position = positions_.at(key); !position.is_start_saved())
    return position.save(writer_);
  const bool has_same_state =
      json_util::text_at(claim.status, "state") == json_util::text_at(own.status, "state");
  if (has_same_state && reactor_.now() < running->noted + shovel_counters_period) return;
  running->noted = reactor_.now();
  note(own);
}

// Returns null if the shovel is paused or its definition is invalid.
ShovelJobs::Running* ShovelJobs::run(const catalog::Snapshot& catalog, const std::string& key) {
  if (catalog::are_links_paused(catalog)) return nullptr;
  const catalog::ParameterInfo& parameter = defined_.at(key);
  if (const auto known = running_.find(key); known != running_.end()) {
    if (known->second.definition == parameter.value) return &known->second;
    running_.erase(known);
  }
  const boost::json::value given = json_util::parsed(parameter.value);
  auto definition = shovel::read_definition(given);
  if (!definition || json_util::flag_at(given, shovel::paused_key)) return nullptr;
  if (const auto before = interrupted_.find(key);
      before != interrupted_.end() && before->second.definition == parameter.value) {
    definition->delete_after = before->second.remaining;
    definition->delete_after_queue_length = false;
  }
  StoredPosition& position = positions_.try_emplace(key, key).first->second;
  position.follow(*writer_.catalog());
  Running running{parameter.value,
                  shovel::Shovel(reactor_.io().get_executor(),
                                 {catalog.cluster_name(), parameter.vhost, parameter.name},
                                 *std::move(definition), local_, position.shared())};
  runtime::spawn(reactor_, key, running.shovel.run());
  return &running_.emplace(key, std::move(running)).first->second;
}

}  // namespace warren
