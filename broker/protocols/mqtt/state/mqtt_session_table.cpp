#include "broker/protocols/mqtt/state/mqtt_session_table.h"

#include <algorithm>
#include <utility>

#include "broker/base/check.h"
#include "broker/protocols/mqtt/state/mqtt_encoding.h"
#include "broker/queue/state/machine.h"

namespace warren::mqtt {

namespace {

// A record and its map nodes. It is not a sizeof, because all replicas must count alike.
constexpr std::size_t mqtt_record_bytes = 360;

std::size_t bytes_without_wills(const MqttSessionKey& key) {
  return mqtt_record_bytes + key.vhost.size() + key.client_id.size();
}

queue::Outcome mqtt_rejection(MqttRefusal refusal) {
  return {queue::OutcomeCode::rejected, std::to_underlying(refusal)};
}

bool changes_packet_ids(MqttAction action) {
  return action == MqttAction::reserve ||
         (action >= MqttAction::receive && action <= MqttAction::complete);
}

MqttSessionKey first_key_after_vhost(const MqttSessionKey& key) {
  return {key.vhost, key.vhost_id.next(), {}};
}

}  // namespace

queue::Outcome MqttSessionTable::apply(SessionId sender, const MqttOperation& operation, Stamp now,
                                       queue_group::PartChanges& changes) {
  const MqttAction action = operation.action;
  if (action == MqttAction::connect) return connect(sender, operation, now, changes);
  if (action == MqttAction::drop_vhost) {
    drop_vhost(operation.key, changes);
    return {};
  }
  Record* record = find_mutable(operation.key);
  if (record == nullptr)
    return action == MqttAction::disconnect ? queue::Outcome() : mqtt_rejection(MqttRefusal::stale);
  if (const MqttRefusal refusal = record->check(operation, now); refusal != MqttRefusal::none)
    return mqtt_rejection(refusal);
  if (action == MqttAction::check)
    return {queue::OutcomeCode::ok, status_of(*record, now).to_value()};
  // An ended record stays unchanged until it can be erased, so the leader reports it again later.
  if (action != MqttAction::cleaned || !record->has_ended(now))
    update(*record, sender, operation, now, changes);
  else if (record->replaced->empty() && !status_of(*record, now).is_busy)
    erase(*record, changes);
  return {};
}

queue::Outcome MqttSessionTable::connect(SessionId sender, const MqttOperation& operation,
                                         Stamp now, queue_group::PartChanges& changes) {
  Record* record = find_mutable(operation.key);
  const bool had_record = record != nullptr;
  const std::size_t needed =
      operation.will.size() + (had_record ? 0 : bytes_without_wills(operation.key));
  if (bytes_ + needed > max_bytes ||
      (had_record && record->wills->size() + record->replaced->size() >= max_backlog))
    return mqtt_rejection(MqttRefusal::quota);
  const MqttEpoch epoch = machine_.next_fencing_epoch();
  if (!had_record) {
    Record created;
    created.key = operation.key;
    created.id = epoch;
    record = &add(std::move(created));
  }
  bytes_ -= record->will_bytes();
  record->connect(sender, operation, epoch, now);
  bytes_ += record->will_bytes();
  mark_changed(*record, changes);
  MqttStatus status = status_of(*record, now);
  status.had_record = had_record;
  return {queue::OutcomeCode::ok, status.to_value()};
}

void MqttSessionTable::update(Record& record, SessionId sender, const MqttOperation& operation,
                              Stamp now, queue_group::PartChanges& changes) {
  bytes_ -= record.will_bytes();
  record.apply(sender, operation, now);
  bytes_ += record.will_bytes();
  if (!record.decisions->empty())
    std::erase_if(record.decisions.edit(), [this](const queue::TransactionId& id) {
      return !machine_.transactions().records().contains(id);
    });
  if (changes_packet_ids(operation.action))
    changed_.insert(record.id);
  else
    mark_changed(record, changes);
}

void MqttSessionTable::leave(SessionId sender, const MqttOperation& disconnect, Stamp now,
                             queue_group::PartChanges& changes) {
  Record* record = find_mutable(disconnect.key);
  if (record == nullptr) return;
  bytes_ -= record->will_bytes();
  record->leave(sender, disconnect, now);
  bytes_ += record->will_bytes();
  mark_changed(*record, changes);
}

MqttRefusal MqttSessionTable::check_staged(const MqttOperation& operation, Stamp now) const {
  const Record* record = find(operation.key);
  const bool is_allowed =
      operation.action == MqttAction::clear_will || changes_packet_ids(operation.action);
  return record != nullptr && is_allowed ? record->check(operation, now) : MqttRefusal::stale;
}

void MqttSessionTable::commit(const queue::TransactionId& id, const MqttOperation& operation,
                              Stamp now, queue_group::PartChanges& changes) {
  const auto found = by_key_.find(operation.key);
  CHECK(found != by_key_.end(), "MQTT session {} has no record", operation.key.client_id);
  Record& record = **found;
  update(record, id.session, operation, now, changes);
  if (machine_.transactions().records().contains(id) &&
      (record.decisions->empty() || record.decisions->back() != id))
    record.decisions.edit().push_back(id);
}

void MqttSessionTable::end_connections(SessionId ended, Stamp now,
                                       queue_group::PartChanges& changes) {
  for (auto& [id, record] : records_)
    if (record.end_connections(ended, now)) mark_changed(record, changes);
}

queue::Outcome MqttSessionTable::restore_saved(Record saved, const queue::TimeShift& shift,
                                               queue_group::PartChanges& changes) {
  if (find(saved.key) != nullptr) return {};
  if (bytes_ + bytes_without_wills(saved.key) + saved.will_bytes() > max_bytes)
    return mqtt_rejection(MqttRefusal::quota);
  const auto shifted = [&](Stamp due) { return due == Record::not_due ? due : shift(due); };
  saved.expires = shifted(saved.expires);
  for (std::size_t i = 0; i < saved.wills->size(); ++i)
    saved.wills.edit()[i].due = shifted((*saved.wills)[i].due);
  if (saved.owner) {
    saved.has_old_queues = false;  // the backup may have the queues that have replaced them
    saved.end_connections(saved.owner->session, shift.now);
  }
  // The client has gone on since the backup, and may use these packet ids for other messages.
  saved.packet_ids = {};
  saved.replaced = {};
  saved.decisions = {};
  if (*saved.inventory != MqttInventory()) saved.inventory.edit().queues = {};  // they have new ids
  saved.id = saved.epoch = machine_.next_fencing_epoch();
  for (std::size_t i = 0; i < saved.wills->size(); ++i)
    saved.wills.edit()[i].epoch = saved.epoch = machine_.next_fencing_epoch();
  mark_changed(add(std::move(saved)), changes);
  return {};
}

void MqttSessionTable::drop_vhost(const MqttSessionKey& key, queue_group::PartChanges& changes) {
  const MqttSessionKey first{key.vhost, key.vhost_id, {}}, after = first_key_after_vhost(key);
  for (auto at = by_key_.lower_bound(first); at != by_key_.end() && (*at)->key < after;
       at = by_key_.lower_bound(first))
    erase(**at, changes);
}

const MqttSessionRecord* MqttSessionTable::find(const MqttSessionKey& key) const {
  const auto found = by_key_.find(key);
  return found == by_key_.end() ? nullptr : *found;
}

MqttSessionRecord* MqttSessionTable::find_mutable(const MqttSessionKey& key) {
  const auto found = by_key_.find(key);
  return found == by_key_.end() ? nullptr : *found;
}

MqttSessionRecord* MqttSessionTable::edit_connected(const MqttSessionKey& key, MqttEpoch epoch) {
  Record* record = find_mutable(key);
  if (record == nullptr || record->epoch != epoch || !record->owner) return nullptr;
  changed_.insert(record->id);
  return record;
}

bool MqttSessionTable::is_committing(const Record& record) const {
  return std::ranges::any_of(*record.decisions, [this](const queue::TransactionId& id) {
    return machine_.transactions().records().contains(id);
  });
}

MqttStatus MqttSessionTable::status_of(const Record& record, Stamp now) const {
  return {.epoch = record.epoch,
          .must_discard = record.must_discard(now),
          .is_busy = record.has_due_will(now) || is_committing(record),
          .has_packet_ids = *record.packet_ids != MqttPacketIds(),
          .has_replaced = !record.replaced->empty()};
}

std::vector<MqttSessionKey> MqttSessionTable::vhosts() const {
  std::vector<MqttSessionKey> found;
  for (auto at = by_key_.begin(); at != by_key_.end();) {
    const MqttSessionKey& key = (*at)->key;
    found.push_back({key.vhost, key.vhost_id, {}});
    const MqttSessionKey after = first_key_after_vhost(key);
    at = by_key_.lower_bound(after);
  }
  return found;
}

MqttSessionRecord& MqttSessionTable::add(Record record) {
  const MqttEpoch id = record.id;
  Record& added = records_.emplace(id, std::move(record)).first->second;
  by_key_.insert(&added);
  bytes_ += bytes_without_wills(added.key) + added.will_bytes();
  return added;
}

void MqttSessionTable::erase(const Record& record, queue_group::PartChanges& changes) {
  const MqttEpoch id = record.id;
  mark_changed(record, changes);
  if (id > stored_through_) changed_.erase(id);
  bytes_ -= bytes_without_wills(record.key) + record.will_bytes();
  by_key_.erase(record.key);
  records_.erase(id);
}

void MqttSessionTable::mark_changed(const Record& record, queue_group::PartChanges& changes) {
  changed_.insert(record.id);
  changes.push_back(record.id.value);
}

MqttEpoch MqttSessionTable::last_epoch() const {
  return machine_.last_fencing_epoch();
}

void MqttSessionTable::clear_changed() {
  changed_.clear();
  fences_.clear_changed();
  stored_through_ = last_epoch();
}

bool MqttSessionTable::restore_record(std::string_view bytes) {
  Record record;
  if (!decode_mqtt_record(bytes, record) || record.epoch > last_epoch() ||
      records_.contains(record.id) || find(record.key) != nullptr)
    return false;
  add(std::move(record));
  return true;
}

}  // namespace warren::mqtt
