#include "broker/queue/state/queue_table.h"

#include <algorithm>

#include "broker/base/check.h"

namespace warren::queue {

const QueueRecord* QueueTable::next_after(QueueId id) const {
  auto it = queues_.upper_bound(id);
  return it == queues_.end() ? nullptr : it->second.get();
}

std::vector<std::pair<QueueId, const QueueRecord*>> QueueTable::slice_after(
    QueueId id, std::size_t limit) const {
  std::vector<std::pair<QueueId, const QueueRecord*>> records;
  records.reserve(std::min(limit, queues_.size()));
  for (auto it = queues_.upper_bound(id); it != queues_.end() && records.size() < limit; ++it)
    records.emplace_back(it->first, it->second.get());
  return records;
}

bool QueueTable::takes_messages(QueueId id) const {
  const QueueRecord* record = find(id);
  return record != nullptr && !record->sealed;
}

Returns QueueTable::returns(QueueId id, Ordinal ordinal) const {
  const QueueRecord* record = find(id);
  if (record == nullptr) return {};
  auto it = record->returns->find(ordinal);
  return it == record->returns->end() ? Returns() : it->second;
}

QueueRecord& QueueTable::add(std::unique_ptr<QueueRecord> record) {
  const QueueId id = record->id;
  record->stores_arrivals = stores_arrivals_;
  share_settings(*record);
  return *queues_.emplace(id, std::move(record)).first->second;
}

void QueueTable::store_arrivals() {
  if (std::exchange(stores_arrivals_, true)) return;
  for (auto& [id, record] : queues_) {
    record->stores_arrivals = true;
    record->messages.for_each_level([](LevelNumber, Level& level) { level.arrivals.clear(); });
  }
}

void QueueTable::share_settings(QueueRecord& record) const {
  constexpr int reach = 4;  // in each direction
  auto it = queues_.lower_bound(record.id);
  for (int i = 0; i < reach && it != queues_.begin(); ++i)
    --it;
  for (int i = 0; i < 2 * reach && it != queues_.end(); ++i, ++it) {
    if (it->first == record.id || *it->second->settings != *record.settings) continue;
    record.settings = it->second->settings;
    return;
  }
}

void QueueTable::apply(const LedgerFacts& facts) {
  for (const LedgerOpening& opening : facts.openings)
    if (QueueRecord* record = find(opening.queue)) {
      record->ledger.open(opening.vhost, record->present());
      mark_changed(opening.queue);
    }
  for (const VhostKey vhost : facts.deleted_vhosts)
    ended_with_queues_.erase(vhost);
}

void QueueTable::note(QueueId id, Incident incident, std::uint64_t messages) {
  QueueRecord* record = find(id);
  if (record == nullptr || !record->ledger.is_open()) return;
  record->ledger.note(incident, messages);
  mark_changed(id);
}

void QueueTable::count_ended(VhostKey vhost, std::uint64_t messages) {
  if (vhost && messages > 0) ended_with_queues_[vhost] += messages;
}

void QueueTable::encode_ended(ByteWriter& out) const {
  out.varint(ended_with_queues_.size());
  for (const auto& [vhost, messages] : ended_with_queues_) {
    out.varint(vhost.value);
    out.varint(messages);
  }
}

bool QueueTable::decode_ended(ByteReader& in) {
  const std::uint64_t count = in.varint();
  for (std::uint64_t i = 0; i < count && in.ok(); ++i) {
    const VhostKey vhost(in.varint());
    count_ended(vhost, in.varint());
  }
  return in.ok() && count > 0 && ended_with_queues_.size() == count;
}

void QueueTable::note_removed(QueueId id, CatalogIndex deleted) {
  CatalogIndex& remembered = removed_[id];
  remembered = std::max(remembered, deleted);
}

bool QueueTable::remembers_removed(CatalogIndex through) const {
  return std::ranges::any_of(removed_, [&](const auto& pair) { return pair.second <= through; });
}

void QueueTable::forget_removed(CatalogIndex through) {
  forgotten_ = std::max(forgotten_, through);
  std::erase_if(removed_, [&](const auto& pair) { return pair.second <= through; });
}

// The count; each id as the difference from the previous one, with its catalog index; forgotten().
void QueueTable::encode_removed(ByteWriter& out) const {
  out.varint(removed_.size());
  QueueId previous;
  for (auto [id, deleted] : removed_) {
    out.varint(id.value - previous.value);
    out.varint(deleted.value);
    previous = id;
  }
  out.varint(forgotten_.value);
}

bool QueueTable::decode_removed(ByteReader& in, bool has_forgotten) {
  CHECK(queues_.empty() && removed_.empty(), "restoring over {} queues", queues_.size());
  const std::uint64_t count = in.varint();
  QueueId id;
  for (std::uint64_t i = 0; i < count && in.ok(); ++i) {
    id.value += in.varint();
    removed_[id] = CatalogIndex(in.varint());
  }
  if (has_forgotten) forgotten_ = CatalogIndex(in.varint());
  return in.ok() && removed_.size() == count;
}

}  // namespace warren::queue
