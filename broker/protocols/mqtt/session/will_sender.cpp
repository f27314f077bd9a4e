#include "broker/protocols/mqtt/session/will_sender.h"

#include <map>
#include <string>

#include "broker/protocols/mqtt/state/mqtt_encoding.h"
#include "broker/runtime/log.h"
#include "broker/service/retained/store_access.h"

namespace warren::mqtt {

namespace {

// Room for about 10,000 small wills in flight on each reactor.
constexpr std::size_t max_sending_bytes = 16u << 20;
constexpr std::size_t will_overhead_bytes = 1024;

// Like route_will(), but a revoked user's will has no publishes.
std::optional<service::GroupCommands> publishes_of(const DueWill& will, const MqttPorts& ports) {
  const catalog::Snapshot& catalog = *ports.definitions.catalog();
  if (const Result<void> allowed = check_will_owner(will, catalog); !allowed) {
    runtime::log_warning("the will of MQTT client '{}' in vhost '{}' is not published: {}",
                         will.key.client_id, will.key.vhost, allowed.error().text);
    return service::GroupCommands();
  }
  return route_will(will, catalog, ports.definitions.self(), ports.reactor.wall_ms(),
                    ports.interceptor);
}

}  // namespace

// Only wills for the same groups share a batch, so a group without a quorum delays no others.
void WillSender::take(GroupId source, std::vector<DueWill> wills) {
  std::map<std::set<GroupId>, SharedBatch> by_targets;
  std::map<std::string, SharedBatch> without_store;  // by vhost
  SharedBatch without_lease;
  for (DueWill& will : wills) {
    if (bytes_ >= max_sending_bytes || sending_.contains({source, will.epoch})) continue;
    const bool may_route = ports_.definitions.may_route();
    std::optional<service::GroupCommands> publishes;
    if (may_route) publishes = publishes_of(will, ports_);
    if (!publishes) {
      SharedBatch& waiting = may_route ? without_store[will.key.vhost] : without_lease;
      add(waiting, source, std::move(will), {});
      continue;
    }
    std::set<GroupId> targets;
    for (const auto& [group, list] : *publishes)
      targets.insert(group);
    SharedBatch& batch = by_targets[targets];
    if (batch && batch->bytes >= service::shared_commit_bytes)
      commit_when_writable(std::exchange(batch, nullptr), 0);
    add(batch, source, std::move(will), *publishes);
  }
  for (const auto& [targets, batch] : by_targets)
    commit_when_writable(batch, 0);
  for (const auto& [vhost, waiting] : without_store)
    service::declare_retained_store(ports_.definitions, vhost,
                                    [this, batch = waiting](const Result<void>& declared) {
                                      std::vector<DueWill> again = release(*batch);
                                      if (declared) take(batch->source, std::move(again));
                                    });
  if (without_lease)
    ports_.definitions.when_routable(
        [this, batch = without_lease] { take(batch->source, release(*batch)); });
}

// Creates the batch if it is null.
void WillSender::add(SharedBatch& batch, GroupId source, DueWill will,
                     const service::GroupCommands& publishes) {
  if (!batch) batch = std::make_shared<Batch>(Batch{source});
  const std::size_t bytes =
      will_overhead_bytes + will.will.size() + service::published_bytes(publishes);
  batch->bytes += bytes;
  bytes_ += bytes;
  sending_.emplace(source, will.epoch);
  service::append_commands(batch->commands, publishes);
  service::commands_of(batch->commands, source)
      .emplace_back(command_of({MqttAction::clear_will, will.key, will.epoch}));
  batch->wills.push_back(std::move(will));
}

std::vector<DueWill> WillSender::release(Batch& batch) {
  bytes_ -= std::exchange(batch.bytes, 0);
  for (const DueWill& will : batch.wills)
    sending_.erase({batch.source, will.epoch});
  return std::exchange(batch.wills, {});
}

// Waits for each group once, because busy groups may never be writable at the same time.
void WillSender::commit_when_writable(const SharedBatch& batch, std::size_t first_group) {
  for (std::size_t i = first_group; i < batch->commands.size(); ++i)
    if (const GroupId group = batch->commands[i].first; !ports_.groups.writable(group))
      return ports_.groups.when_writable(group,
                                         [this, batch, i] { commit_when_writable(batch, i + 1); });
  ports_.groups.commit(
      std::exchange(batch->commands, {}),
      [this, batch](const service::CommitResult& result) { on_result(*batch, result); },
      {.skips_unreachable = true, .skips_full = true});
}

// One will that was cancelled or already sent refuses its whole batch.
void WillSender::on_result(Batch& batch, const service::CommitResult& result) {
  std::vector<DueWill> wills = release(batch);
  if (result.refusal != queue::TransactionRefusal::stale || wills.size() == 1) return;
  for (DueWill& will : wills)
    take(batch.source, {std::move(will)});
}

}  // namespace warren::mqtt
