#include "broker/queue/transactions/transaction_table.h"

#include <algorithm>

#include "broker/queue/state/body_references.h"
#include "broker/queue/transactions/transaction_codec.h"

namespace warren::queue {

namespace {

// A transaction within one group is finished by its decision.
bool step_needs_record(const TransactionStep& step) {
  return step.action == TransactionAction::prepare || !step.secondaries.empty();
}

std::uint64_t counted_items(const TransactionTable::Record& record) {
  return record.step.allows_partial ? 0 : 1 + record.work.items();
}

// Versions without level 4 do not stage these fields.
void clear_level_4_fields(TransactionWork& work) {
  work.has_refused_publish = false;
  for (StagedPublish& publish : work.publishes) {
    publish.full.clear();
    if (!publish.preparation.may_be_data) publish.preparation = {};
    publish.restored = {};
  }
}

bool needs_primary(const StagedPublish& publish) {
  return publish.preparation.is_certain() || publish.restored;
}

}  // namespace

TransactionTable::Verdict TransactionTable::apply(const TransactionStep& step, TransactionWork work,
                                                  Stamp now) {
  using Action = TransactionAction;
  Verdict verdict;
  switch (step.action) {
    case Action::begin:
      break;
    case Action::prepare:
    case Action::decide:
      if (!step.allows_partial) clear_level_4_fields(work);
      work.retain(bodies_);
      verdict.refusal = check(step, work);
      if (verdict.refusal != TransactionRefusal::none) {
        verdict.to_roll_back = std::move(work);
        break;
      }
      verdict.is_partial =
          step.action == Action::prepare ? work.has_refused_publish : step.is_partial;
      if (step.action == Action::decide) verdict.to_commit = std::exchange(work, {});
      if (step_needs_record(step)) add({step, now, std::move(work)});
      break;
    case Action::commit:
      verdict.to_commit = take(step.id, Action::prepare);
      verdict.is_partial = step.is_partial;
      break;
    case Action::abort:
      verdict.to_roll_back = take(step.id, Action::prepare);
      break;
    case Action::resolve: {
      if (has(step.id, Action::decide)) {
        verdict.is_partial = records_.at(step.id).step.is_partial;
        break;
      }
      TransactionId& fence = fences_[step.id.session.node];
      fence = std::max(fence, step.id);
      verdict.refusal = TransactionRefusal::late;
      break;
    }
    case Action::forget:
      take(step.id, Action::decide);
      break;
  }
  return verdict;
}

void TransactionTable::set_partial(const TransactionId& id) {
  if (has(id, TransactionAction::decide)) records_.at(id).step.is_partial = true;
}

TransactionRefusal TransactionTable::check(const TransactionStep& step,
                                           const TransactionWork& work) const {
  if (work.refusal != TransactionRefusal::none) return work.refusal;
  if (work.has_full_queue && !step.skips_full && !step.allows_partial)
    return TransactionRefusal::full;
  // Prepared work cannot be refused later, but a part command could become stale, and a prepared
  // message could be given up before its commit.
  if (step.action == TransactionAction::prepare &&
      (work.part_commands > 0 || std::ranges::any_of(work.publishes, needs_primary)))
    return TransactionRefusal::stale;
  if (work.items() != step.items) return TransactionRefusal::incomplete;
  if (!step_needs_record(step)) return TransactionRefusal::none;
  const auto fence = fences_.find(step.id.session.node);
  const bool is_fenced = fence != fences_.end() && step.id <= fence->second;
  if (is_fenced || records_.contains(step.id)) return TransactionRefusal::late;
  const bool has_room = items_ < max_items || step.allows_partial;
  return has_room ? TransactionRefusal::none : TransactionRefusal::overloaded;
}

bool TransactionTable::has(const TransactionId& id, TransactionAction action) const {
  const auto found = records_.find(id);
  return found != records_.end() && found->second.step.action == action;
}

void TransactionTable::add(Record record) {
  items_ += counted_items(record);
  for (const StagedPublish& publish : record.work.publishes)
    for (QueueId queue : publish.queues) {
      Reserved& room = reserved_[queue];
      ++room.messages;
      room.bytes += publish.size + publish.upload_bytes;
    }
  const TransactionId id = record.step.id;
  records_.emplace(id, std::move(record));
}

// Returns empty work if there is no such record.
TransactionWork TransactionTable::take(const TransactionId& id, TransactionAction action) {
  if (!has(id, action)) return {};
  items_ -= counted_items(records_.at(id));
  TransactionWork work = std::move(records_.extract(id).mapped().work);
  for (const StagedPublish& publish : work.publishes)
    for (QueueId queue : publish.queues) {
      Reserved& room = reserved_.at(queue);
      room.bytes -= publish.size + publish.upload_bytes;
      if (--room.messages == 0) reserved_.erase(queue);
    }
  return work;
}

TransactionTable::Reserved TransactionTable::reserved(QueueId queue) const {
  const auto found = reserved_.find(queue);
  return found == reserved_.end() ? Reserved() : found->second;
}

std::map<std::pair<QueueId, MessageId>, SessionId> TransactionTable::locked_messages() const {
  std::map<std::pair<QueueId, MessageId>, SessionId> locked;
  for (const auto& [id, record] : records_)
    for (const StagedSettle& settle : record.work.settles)
      for (MessageId message : settle.messages)
        locked[{settle.queue, message}] = id.session;
  return locked;
}

bool TransactionTable::locks(QueueId queue, MessageId message) const {
  for (const auto& [id, record] : records_)
    for (const StagedSettle& settle : record.work.settles)
      if (settle.queue == queue && std::ranges::count(settle.messages, message) > 0) return true;
  return false;
}

bool TransactionTable::concerns(QueueId queue) const {
  return reserved_.contains(queue) || std::ranges::any_of(records_, [queue](const auto& item) {
           const TransactionWork& work = item.second.work;
           return std::ranges::count(work.settles, queue, &StagedSettle::queue) > 0 ||
                  std::ranges::any_of(work.publishes, [queue](const StagedPublish& publish) {
                    return std::ranges::count(publish.full, queue) > 0;
                  });
         });
}

void TransactionTable::encode(ByteWriter& out) const {
  out.varint(records_.size());
  for (const auto& [id, record] : records_) {
    encode_transaction_step(out, record.step);
    out.varint(record.applied.value);
    encode_transaction_work(out, record.work);
  }
  out.varint(fences_.size());
  for (const auto& [node, fence] : fences_)
    encode_transaction_id(out, fence);
}

bool TransactionTable::decode(ByteReader& in) {
  for (std::uint64_t left = in.varint(); left > 0; --left) {
    Record record;
    if (!decode_transaction_step(in, record.step) || !step_needs_record(record.step) ||
        record.step.action > TransactionAction::decide || records_.contains(record.step.id))
      return false;
    record.applied = Stamp(in.varint());
    if (!decode_transaction_work(in, record.work)) return false;
    for (const StagedPublish& publish : record.work.publishes)
      bodies_.add_message(publish.message, 1);
    add(std::move(record));
  }
  for (std::uint64_t left = in.varint(); left > 0; --left) {
    TransactionId fence;
    if (!decode_transaction_id(in, fence)) return false;
    fences_[fence.session.node] = fence;
  }
  return in.ok();
}

}  // namespace warren::queue
