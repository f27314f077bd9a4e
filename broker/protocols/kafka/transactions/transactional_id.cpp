#include "broker/protocols/kafka/transactions/transactional_id.h"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "broker/protocols/kafka/groups/group_command.h"
#include "broker/protocols/kafka/transactions/transaction_limits.h"
#include "broker/routing/hash.h"

namespace warren::kafka {

namespace {

template <typename T>
std::vector<T> sorted_union(std::vector<T> all, const std::vector<T>& more) {
  all.insert(all.end(), more.begin(), more.end());
  std::ranges::sort(all);
  return {all.begin(), std::unique(all.begin(), all.end())};
}

std::size_t bytes_of_participants(const Participants& participants) {
  std::size_t bytes = 16 * participants.streams.size();
  for (const std::string& group : participants.groups)
    bytes += 64 + group.size();
  return bytes;
}

// As random as the id that it follows.
std::int64_t following_producer_id(std::int64_t id, Stamp now) {
  return static_cast<std::int64_t>(routing::hash_mix(static_cast<std::uint64_t>(id), now.value) >>
                                   1);
}

}  // namespace

Stamp TransactionalId::expires_at() const {
  if (is_open()) return started_at.next(timeout_ms);
  return changed_at.next(std::min(retention_ms, UINT64_MAX - changed_at.value));
}

std::size_t TransactionalId::id_bytes() const {
  return 480 + 2 * (key.vhost.size() + key.name.size());
}

std::size_t TransactionalId::participant_bytes() const {
  return bytes_of_participants(participants);
}

bool TransactionalId::is_valid() const {
  return state <= TransactionState::complete_abort && producer.id >= 0 && producer.epoch >= 0 &&
         marker_epoch >= 0 && is_unfinished() != participants.empty() &&
         !(is_open() && producer.epoch == retired_epoch) &&
         std::ranges::is_sorted(participants.streams) &&
         std::ranges::is_sorted(participants.groups);
}

ErrorCode TransactionalId::check(ProducerEpoch sender) const {
  if (sender == producer && sender.epoch != retired_epoch) return ErrorCode::none;
  return sender.id == producer.id || sender == previous ? ErrorCode::producer_fenced
                                                        : ErrorCode::invalid_producer_id_mapping;
}

void TransactionalId::raise_epoch(std::int64_t unused_id) {
  previous = producer;
  if (producer.id < 0 || producer.epoch >= retired_epoch - 1)
    producer = {unused_id, 0};
  else
    ++producer.epoch;
}

TransactionOutcome TransactionalId::init(const transaction_action::Init& init, Change& change) {
  const bool is_new = producer.id < 0;
  const bool is_repeated = init.present && init.present == previous;
  if (!is_new && !is_repeated && init.present && check(*init.present) != ErrorCode::none)
    return {ErrorCode::producer_fenced};
  if (!init.present && !change.may_replace(initialized)) return {write_conflict, change.counter};
  initialized = change.write();
  if (is_open()) {
    force_abort(change.now);
    previous = init.present;
    return {ErrorCode::concurrent_transactions, transaction_action::Init::has_aborted};
  }
  if (lacks_markers()) return {ErrorCode::concurrent_transactions};
  if (!is_repeated) raise_epoch(init.unused_id);
  // The EndTxn that has raised the epoch may still be repeated.
  if (!is_repeated || was_forced) state = TransactionState::empty;
  previous = init.present;
  timeout_ms = init.timeout_ms;
  retention_ms = init.retention_ms;
  changed_at = change.now;
  return TransactionOutcome::of(producer);
}

TransactionOutcome TransactionalId::add(const transaction_action::Add& add, const Change& change) {
  if (const ErrorCode error = check(add.producer); error != ErrorCode::none) return {error};
  if (lacks_markers()) return {ErrorCode::concurrent_transactions};
  if (add.participants.empty()) return {ErrorCode::invalid_request};
  Participants all{sorted_union(participants.streams, add.participants.streams),
                   sorted_union(participants.groups, add.participants.groups)};
  if (bytes_of_participants(all) >
      std::min(transaction_limits::participant_bytes, participant_bytes() + change.room_bytes))
    return {transactions_full};
  participants = std::move(all);
  if (!is_open()) {
    state = TransactionState::ongoing;
    transaction = {producer.id, transaction.number + 1};
    started_at = change.now;
    previous.reset();
  }
  return {ErrorCode::none, transaction.number};
}

TransactionOutcome TransactionalId::verify(const transaction_action::Verify& verify) const {
  if (const ErrorCode error = check(verify.producer); error != ErrorCode::none) return {error};
  if (!is_open() ||
      (verify.group && !std::ranges::binary_search(participants.groups, *verify.group)))
    return {ErrorCode::invalid_txn_state};
  return {ErrorCode::none, transaction.number};
}

TransactionOutcome TransactionalId::end(const transaction_action::End& end, bool may_commit,
                                        Stamp now) {
  if (end.producer == previous) {
    const bool has_failed = was_forced && (end.commits || !end.raises_epoch);
    if (state == TransactionState::empty || has_failed) return {ErrorCode::producer_fenced};
    return repeat_end(end);
  }
  if (const ErrorCode error = check(end.producer); error != ErrorCode::none) return {error};
  if (is_open()) {
    if (!end.raises_epoch && end.number != transaction.number)
      return {unseen_transaction, transaction.number};
    if (end.commits && !may_commit) return {ErrorCode::concurrent_transactions};
    decide(end.commits ? TransactionState::prepare_commit : TransactionState::prepare_abort,
           end.raises_epoch, now);
    return TransactionOutcome::of(producer);
  }
  if (!end.raises_epoch) return repeat_end(end);
  if (end.commits) return {ErrorCode::invalid_txn_state};
  if (lacks_markers()) return {ErrorCode::concurrent_transactions};
  // The client's first write may still be under way, and must not begin a transaction.
  decide(TransactionState::complete_abort, true, now);
  return TransactionOutcome::of(producer);
}

TransactionOutcome TransactionalId::repeat_end(const transaction_action::End& end) const {
  if (state == TransactionState::empty || end.commits != is_committed())
    return {ErrorCode::invalid_txn_state};
  return TransactionOutcome::of(producer);
}

void TransactionalId::decide(TransactionState decision, bool raises_epoch, Stamp now) {
  state = decision;
  changed_at = now;
  was_forced = false;
  marker_epoch = static_cast<std::int16_t>(producer.epoch + (raises_epoch ? 1 : 0));
  if (is_committed()) last_committed = transaction;
  if (raises_epoch) raise_epoch(following_producer_id(producer.id, now));
}

void TransactionalId::force_abort(Stamp now) {
  decide(TransactionState::prepare_abort, true, now);
  was_forced = true;
}

void TransactionalId::retire(Stamp now) {
  if (is_open()) force_abort(now);
  producer.epoch = retired_epoch;
  previous.reset();
}

void TransactionalId::complete(TransactionNumber marked) {
  if (!lacks_markers() || marked != transaction) return;
  state = is_committed() ? TransactionState::complete_commit : TransactionState::complete_abort;
  participants = {};
}

}  // namespace warren::kafka
