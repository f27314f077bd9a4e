#include "tests/simulation/log/transactions/isolation_checker.h"

#include <fmt/format.h>

#include <algorithm>
#include <iterator>

namespace warren::simulation {

std::uint64_t IsolationChecker::on_started(std::size_t id, std::uint64_t earlier) {
  fenced_[id] = std::max(fenced_[id], earlier);
  return ++last_instance_;
}

std::uint64_t IsolationChecker::begin(std::size_t id, bool has_offset) {
  transactions_.emplace(transactions_.size() + 1, Transaction{id, has_offset});
  return transactions_.size();
}

void IsolationChecker::on_stored(std::size_t stream, Ordinal offset, const Key& record) {
  if (stored_[stream].try_emplace(offset, record).first->second != record)
    world_.violation(fmt::format("two transactional records were confirmed at offset {}", offset));
}

void IsolationChecker::on_commit_sent(std::uint64_t transaction, std::uint64_t instance) {
  Transaction& sent = transactions_.at(transaction);
  sent.may_commit |= !is_zombie(sent.id, instance);
}

void IsolationChecker::observe(std::uint64_t number, bool is_committed, std::string_view evidence) {
  const auto found = transactions_.find(number);
  if (found == transactions_.end() || (is_committed && !found->second.may_commit))
    return world_.violation(fmt::format(
        "Kafka transaction {} is open, aborted or fenced, but {} is visible", number, evidence));
  Transaction& transaction = found->second;
  if (transaction.is_committed == !is_committed)
    return world_.violation(fmt::format("Kafka transaction {} is torn: {} contradicts {}", number,
                                        evidence, transaction.evidence));
  if (transaction.is_committed.has_value()) return;
  transaction.is_committed = is_committed;
  transaction.evidence = evidence;
  ++world_.tally[is_committed ? "Kafka transaction committed" : "aborted records skipped"];
  if (!is_committed) return;
  ++commits_[transaction.id];
  std::uint64_t& offset = committed_offsets_[transaction.id];
  if (transaction.has_offset) offset = std::max(offset, number);
}

bool IsolationChecker::may_be_replaced(Records::const_iterator record) const {
  return std::any_of(std::next(record), stored_[compacted_stream].end(), [&](const auto& later) {
    const Transaction& transaction = transactions_.at(later.second.publisher);
    return compaction_key(later.second) == compaction_key(record->second) &&
           transaction.is_committed.value_or(transaction.may_commit);
  });
}

void IsolationChecker::on_read(std::size_t stream, Ordinal first, Ordinal end,
                               const Records& read) {
  const Records& stored = stored_[stream];
  for (const auto& [offset, record] : read) {
    observe(record.publisher, true, "a record");
    if (const auto found = stored.find(offset); found == stored.end() || found->second != record)
      return world_.violation(fmt::format("record {} of Kafka transaction {} is stored twice",
                                          record.sequence, record.publisher));
  }
  for (auto at = stored.lower_bound(first); at != stored.end() && at->first < end; ++at) {
    if (read.contains(at->first)) continue;
    const std::uint64_t number = at->second.publisher;
    if (stream != compacted_stream)
      observe(number, false, "a missing record");
    else if (!may_be_replaced(at))
      observe(number, false, "a missing key");
    else if (transactions_.at(number).is_committed.value_or(false))
      ++world_.tally["transactional record replaced"];
  }
}

void IsolationChecker::on_fetched(std::uint64_t before, std::uint64_t offset) {
  if (offset != 0) observe(offset, true, "its offset");
  if (offset < before) observe(before, false, "an older stable offset");
}

Ordinal IsolationChecker::committed_end(std::size_t stream) const {
  for (auto at = stored_[stream].rbegin(); at != stored_[stream].rend(); ++at)
    if (transactions_.at(at->second.publisher).is_committed.value_or(false))
      return at->first.next();
  return {};
}

}  // namespace warren::simulation
