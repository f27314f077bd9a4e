#include "broker/protocols/mqtt/state/mqtt_watch.h"

#include <algorithm>

#include "broker/catalog/account_ids.h"
#include "broker/protocols/mqtt/state/session_queries.h"

namespace warren::mqtt {

MqttWatch::MqttWatch(const queue_group::LedGroup& group, const MqttSessionTable& table,
                     queue::StampClock clock)
    : group_(group), table_(table), clock_(clock), now_(clock.at) {
  for (const auto& [id, record] : table_.records())
    schedule(id, record.next_due());
}

void MqttWatch::on_applied(const queue_group::PartChanges& changes) {
  for (const std::uint64_t changed : changes) {
    const MqttEpoch id(changed);
    const auto found = table_.records().find(id);
    schedule(id, found == table_.records().end() ? Record::not_due : found->second.next_due());
  }
}

void MqttWatch::schedule(MqttEpoch id, Stamp due) {
  if (const auto old = due_of_.extract(id)) by_due_.erase({old.mapped(), id});
  if (due == Record::not_due) return;
  due_of_.emplace(id, due);
  by_due_.emplace(due, id);
}

// The longest expiry is 136 years, which fits in a BootTime.
BootTime MqttWatch::next_deadline() const {
  if (table_.records().empty()) return fences_.next_deadline();
  Stamp due = vhosts_due_;
  if (!by_due_.empty()) due = std::min(due, std::max(by_due_.begin()->first, paused_until_));
  return std::min(fences_.next_deadline(),
                  due == Record::not_due ? never : clock_.time(std::max(due, clock_.at)));
}

void MqttWatch::turn(const catalog::Snapshot& catalog, BootTime time) {
  MqttWorkDue work;
  fences_.turn(catalog, time, work);
  if (!table_.records().empty()) visit_records(catalog, time, work);
  if (!work.empty()) group_.tell(queue_group::PartWorkDue{mqtt_part_id, std::move(work)});
}

bool MqttWatch::take_query(SessionId, const queue_group::PartQuery& query,
                           const queue_group::PartAnswer& answer, BootTime time) {
  if (query.part != mqtt_part_id) return false;
  const Stamp now = clock_.stamp(time);
  std::optional<Bytes> bytes = answer_session_query(table_, query.payload.view(), now,
                                                    group_.ports.wall_offset().to_wall(now).value);
  if (!bytes) return false;
  answer(std::move(bytes));
  return true;
}

void MqttWatch::visit_records(const catalog::Snapshot& catalog, BootTime time, MqttWorkDue& work) {
  now_ = clock_.stamp(time);
  const std::pair seen(catalog.index(), table_.last_epoch());
  if (std::exchange(last_seen_, seen) != seen)
    vhosts_due_ = std::min(vhosts_due_, now_.next(repeat_ms));
  if (vhosts_due_ <= now_) report_deleted_vhosts(catalog, work);
  if (paused_until_ <= now_) report_due(work);
}

void MqttWatch::report_due(MqttWorkDue& work) {
  std::size_t records = 0, bytes = 0;
  while (!by_due_.empty() && by_due_.begin()->first <= now_) {
    const Record& record = table_.records().at(by_due_.begin()->second);
    schedule(record.id, report(record, work));
    bytes += record.key.client_id.size() + record.will_bytes();
    if (++records < report_records && bytes < report_bytes) continue;
    paused_until_ = now_.next(pause_ms);
    return;
  }
}

Stamp MqttWatch::report(const Record& record, MqttWorkDue& work) const {
  Stamp next = now_.next(repeat_ms);
  for (const Record::Replaced& old : *record.replaced)
    work.takeovers.push_back({record.key, old.epoch, old.owner});
  if (record.has_due_will(now_)) {
    // A will should follow the session's earlier messages, but must not wait for a lost group.
    const Record::Will& will = record.wills->front();
    if (table_.is_committing(record) && now_ < will.due.next(repeat_ms)) {
      report_decisions(record);
      next = now_.next(repeat_ms / 10);
    } else {
      work.wills.push_back({record.key, will.epoch, will.bytes});
    }
  } else if (!record.owner && record.must_discard(now_)) {
    work.ended.push_back({record.key, record.epoch});
  }
  return next;
}

// Their coordinator may have died with the connection. Finishing a decided transaction early is
// always safe.
void MqttWatch::report_decisions(const Record& record) const {
  const auto& unfinished = group_.machine().transactions().records();
  for (const queue::TransactionId& id : *record.decisions)
    if (const auto found = unfinished.find(id); found != unfinished.end())
      group_.tell(queue_group::TransactionOverdue{found->second.step});
}

// After a restart, this node's catalog can be older than a record for a while.
void MqttWatch::report_deleted_vhosts(const catalog::Snapshot& catalog, MqttWorkDue& work) {
  for (MqttSessionKey& key : table_.vhosts())
    if (catalog.allows(catalog::account_ids_level) && key.vhost_id <= catalog.index() &&
        !catalog::is_same_vhost(catalog, key.vhost, key.vhost_id))
      work.deleted_vhosts.push_back(std::move(key));
  vhosts_due_ = work.deleted_vhosts.empty() ? Record::not_due : now_.next(repeat_ms);
}

}  // namespace warren::mqtt
