#include "broker/protocols/mqtt/state/fence_watch.h"

#include <algorithm>

#include "broker/catalog/mqtt/mqtt_fences.h"

namespace warren::mqtt {

void FenceWatch::turn(const catalog::Snapshot& catalog, BootTime now, MqttWorkDue& work) {
  if (catalog.mqtt_fences().empty() && table_.fences().all().empty()) {
    due_ = never;
    return;
  }
  if (due_ == never) due_ = now + interval;
  if (now < due_) return;
  due_ = now + interval;
  catalog.mqtt_fences().for_each([&](const catalog::MqttFence& fence) {
    const auto& [session, token] = fence.connection;
    if (mqtt_group_of(token) != group_ || work.catalog_fences.size() == report_fences) return;
    // A forced recovery can lose the connection's epoch, but it also ends all incarnations.
    if (has_disconnected(fence) ||
        catalog::has_incarnation_ended(catalog.node(session.node), session))
      work.catalog_fences.push_back(fence.connection);
  });
  // This node's catalog may be older than a fence.
  for (const auto& [id, seen_at] : table_.fences().all())
    if (seen_at <= catalog.index() && catalog.mqtt_fences().find(id) == nullptr &&
        work.store_fences.size() < report_fences)
      work.store_fences.push_back(id);
}

// A new or deposed leader may not have applied the connect or the takeover yet.
bool FenceWatch::has_disconnected(const catalog::MqttFence& fence) const {
  const MqttEpoch epoch = mqtt_epoch_of(fence.connection.token);
  if (table_.last_epoch() <= epoch) return false;
  const auto found = table_.records().find(fence.record);
  if (found == table_.records().end()) return true;
  const MqttSessionRecord& record = found->second;
  return record.epoch > epoch &&
         std::ranges::count(*record.replaced, epoch, &MqttSessionRecord::Replaced::epoch) == 0;
}

}  // namespace warren::mqtt
