#include "broker/queue_group/leader/resolver.h"

#include <algorithm>
#include <cstdint>
#include <optional>
#include <variant>

#include "broker/catalog/policy/queue_settings.h"
#include "broker/queue/stream/stream_rows.h"
#include "broker/queue_group/leader/restore_guard.h"
#include "broker/records/cleaning.h"
#include "broker/stream_log/batch_header.h"
#include "broker/stream_log/sequences.h"

namespace warren::queue_group {

namespace {

// Large tombstones, partly resent batches and the further batches of a transaction are accepted up
// to twice the limit plus this reserve. Ordinary tombstones always pass, because a topic may be far
// above a limit that is new.
constexpr std::uint64_t compacted_reserve_bytes = 16u << 20, ordinary_tombstone_bytes = 4096;

// Expired tombstones in the last row are removed only once another row follows, so that row must
// not keep producers out.
std::uint64_t bytes_against_limit(const queue::QueueRecord& record, Stamp now) {
  const std::uint64_t bytes = record.messages.octets();
  const auto& tombstones = record.cleaning->tombstones;
  if (tombstones.empty()) return bytes;
  const auto& [offsets, cleaned] = tombstones.back();
  if (now < cleaned || now.value - cleaned.value < record.settings->stream->tombstone_age_ms)
    return bytes;
  const std::optional<stream_log::Row> last = queue::last_row(record);
  return last && offsets.end > last->offset ? bytes - std::min<std::uint64_t>(bytes, last->size)
                                            : bytes;
}

enum class StoredIds : std::uint8_t { none, some, all };

StoredIds stored_ids_of(const queue::QueueRecord& record, const stream_log::BatchHeader& batch) {
  const std::optional<std::uint64_t> last = record.producers->last_id(batch.producer);
  const auto ids = stream_log::range_of(batch.sequences);
  if (!last || !ids || ids->first > *last) return StoredIds::none;
  return ids->last <= *last ? StoredIds::all : StoredIds::some;
}

// The cleaner cannot pass the first batch of an open transaction, which must therefore be able to
// end.
bool continues_transaction(const queue::QueueRecord& record, const stream_log::BatchHeader& batch) {
  const stream_log::OpenTransaction* open =
      batch.sequence ? record.transactions->find(batch.sequence->producer_id) : nullptr;
  return open != nullptr && !open->offsets.empty();
}

// If it is not sure, the machine ignores the verdict for a publish that turns out to be a decision.
bool is_decision(const queue::Preparation& preparation, const queue::QueueRecord* record) {
  return !preparation.may_be_data ||
         (record != nullptr && record->prepared && record->prepared->waits(preparation.id));
}

}  // namespace

Verdicts Resolver::resolve(SessionId session, const DecodedBatch& batch, QueueEntry& entry) {
  Verdicts verdicts;
  RestoreGuard restores(reconciler_.snapshot(), machine_);
  std::uint32_t position = 0, target = 0;
  for (const queue::ClientCommand& command : batch.commands) {
    if (shares_.is_needed()) shares_.resolve(command, reconciler_.snapshot(), entry);
    if (const auto* publish = std::get_if<queue::Publish>(&command)) {
      for (QueueId queue : publish->queues) {
        if (is_full(queue, *publish, entry) || restores.refuses(queue, *publish))
          verdicts.full.push_back(target);
        ++target;
      }
    } else if (const auto* settle = std::get_if<queue::Settle>(&command)) {
      for (const queue::Held& held : settle->messages) {
        if (!dispatcher_.resolve_settle(session, settle->queue, held, settle->kind))
          verdicts.refused.push_back(position);
        ++position;
      }
    } else if (const auto* change = std::get_if<queue::ChangeMessage>(&command)) {
      reconciler_.touch(change->queue, entry);
      if (!dispatcher_.admin().resolve_change(session, change->queue, change->change.message))
        verdicts.refused.push_back(position);
      ++position;
    } else if (const auto* purge = std::get_if<queue::Purge>(&command)) {
      reconciler_.touch(purge->queue, entry);
      verdicts.spared.push_back(dispatcher_.resolve_purge(session, purge->queue));
    } else if (const auto* seal = std::get_if<queue::Seal>(&command)) {
      reconciler_.touch(seal->queue, entry);
      const auto found = dispatcher_.resolve_seal(session, seal->queue, seal->if_unused);
      const bool is_renewed = seal->if_expired && !dispatcher_.expiry().is_reported(seal->queue);
      verdicts.sealed.push_back({found.in_use || is_renewed, found.held});
    } else if (const auto* hold = std::get_if<queue::Hold>(&command)) {
      reconciler_.touch(hold->queue, entry);
    } else if (const auto* for_part = std::get_if<queue::PartCommand>(&command)) {
      reconciler_.touch_queue_of(*for_part, entry);
    } else if (const auto* step = std::get_if<queue::TransactionStep>(&command)) {
      on_step(*step, !verdicts.full.empty() || !verdicts.refused.empty());
    }
  }
  return verdicts;
}

// Marks are planned only for work that this entry is expected to enqueue.
void Resolver::on_step(const queue::TransactionStep& step, bool is_refused) {
  if (before_transaction_ && (step.action != queue::TransactionAction::decide || is_refused))
    enqueued_ = *std::move(before_transaction_);
  before_transaction_.reset();
  if (step.action == queue::TransactionAction::begin) before_transaction_ = enqueued_;
  verdict_refuses_all_ = before_transaction_ && !step.allows_partial;
}

// A queue that rejects publishes on overflow also counts messages in flight, so its limit is never
// exceeded. A duplicate takes no room: it is marked as full here, but is still confirmed. A
// prepared message takes its room when it is prepared, so its commit is never rejected.
bool Resolver::is_full(QueueId queue, const queue::Publish& publish, QueueEntry& entry) {
  const queue::Settings* settings = reconciler_.touch(queue, entry);
  // A node that has missed a queue's move gets a nack, and not the confirm of a deleted queue.
  if (settings == nullptr) return reconciler_.is_elsewhere(queue);
  if (publish.preparation.decides() && is_decision(publish.preparation, machine_.find(queue)))
    return false;
  if (settings->stream && settings->stream->max_keys)
    return before_transaction_ && is_index_full(queue, *settings->stream->max_keys, publish);
  if (settings->stream && settings->stream->cleans_keys) {
    if (!is_compacted_topic_full(queue, publish)) return false;
    const queue::QueueRecord* record = machine_.find(queue);
    if (record == nullptr ||
        bytes_against_limit(*record, entry.stamp) + in_flight_.coming(queue).octets >=
            compacted_limit(queue))
      return true;
    in_flight_.add(queue, publish.content.body.size() + publish.upload_octets);
    return false;
  }
  if (settings->limits_length() && settings->overflow != queue::Overflow::drop_head) {
    const std::uint64_t size = publish.content.body.size() + publish.upload_octets;
    const queue::QueueRecord* record = machine_.find(queue);
    const queue::Load coming = in_flight_.coming(queue);
    if (record != nullptr && !verdict_refuses_all_ &&
        record->has_had(publish, entry.stamp, coming.messages))
      return true;
    // A backup includes unacknowledged messages, so it can hold more than the limit.
    if (!publish.restored && !dispatcher_.has_room(queue, *settings, coming, size)) return true;
    in_flight_.add(queue, size);
  }
  if (publish.delay_ms == 0 && !publish.preparation && !settings->stream)
    ++enqueued_[{queue, queue::level_for(publish.priority, *settings)}];
  return false;
}

// An index refuses a message when that is applied, which is too late for a transaction. An empty
// body only deletes its key.
bool Resolver::is_index_full(QueueId stream, std::uint64_t max_keys,
                             const queue::Publish& publish) {
  if (publish.restored || publish.content.body.size() + publish.upload_octets == 0) return false;
  const queue::QueueRecord* record = machine_.find(stream);
  const queue::Load coming = in_flight_.coming(stream);
  std::string_view key;
  if (record != nullptr && record->index) {
    key = record->index->key_of(publish.content.native);
    if (record->index->contains(key)) return false;
    if (!record->index->has_room_for(coming.messages + 1, coming.octets + key.size())) return true;
  } else if (coming.messages >= max_keys) {
    return true;
  }
  in_flight_.add(stream, key.size());
  return false;
}

// The last publish may exceed the limit, so a stream that refuses producers is also full for the
// cleaner. The cleaner's own batches count as restored.
bool Resolver::is_compacted_topic_full(QueueId stream, const queue::Publish& publish) {
  const std::optional<std::uint64_t> limit = compacted_limit(stream);
  if (!limit || publish.restored) return false;
  const queue::Content& content = publish.content;
  const queue::QueueRecord* record = machine_.find(stream);
  const std::uint64_t stored = record == nullptr ? 0 : record->messages.octets();
  if (const std::uint64_t used = stored + in_flight_.coming(stream).octets; used >= *limit) {
    const auto batch = stream_log::BatchHeader::decode(content.native);
    const StoredIds resent =
        batch && record != nullptr ? stored_ids_of(*record, *batch) : StoredIds::none;
    if (resent == StoredIds::all ||
        (batch &&
         (batch->is_marker() || machine_.sequenced_producers().has_stored(stream, *batch))))
      return false;
    const bool has_reserve = used - *limit < *limit + compacted_reserve_bytes;
    const std::uint64_t bytes = content.body.size() + content.properties.size();
    if (!has_reserve && bytes > ordinary_tombstone_bytes * (batch ? batch->records : 1))
      return true;
    // A batch has one outcome, so a refusal would also fail the ids that are stored.
    const bool may_use_reserve =
        resent == StoredIds::some ||
        (batch && record != nullptr && continues_transaction(*record, *batch));
    if ((!may_use_reserve || !has_reserve) &&
        (publish.upload_octets > 0 ||
         !records::has_only_tombstones({content.properties, content.native, content.body})))
      return true;
  }
  in_flight_.add(stream, content.body.size() + publish.upload_octets);
  return false;
}

std::optional<std::uint64_t> Resolver::compacted_limit(QueueId stream) {
  const catalog::Snapshot& catalog = reconciler_.snapshot();
  if (std::exchange(limits_at_, catalog.index()) != catalog.index()) compacted_limits_.clear();
  const auto [known, is_new] = compacted_limits_.try_emplace(stream);
  if (const catalog::QueueInfo* info = is_new ? catalog.queue(stream) : nullptr)
    known->second = catalog::compacted_topic_limit(*info, *catalog.policies());
  return known->second;
}

void Resolver::plan_marks(QueueEntry& entry) {
  for (const auto& [where, count] : std::exchange(enqueued_, {})) {
    const auto [queue, level] = where;
    if (machine_.find(queue) == nullptr) continue;  // a new queue has no consumers yet
    const queue::EnqueuePlan plan = dispatcher_.plan_enqueue(queue, level, count);
    if (plan.mark) entry.marks.push_back(*plan.mark);
    entry.touches.insert(entry.touches.end(), plan.touches.begin(), plan.touches.end());
  }
}

}  // namespace warren::queue_group
